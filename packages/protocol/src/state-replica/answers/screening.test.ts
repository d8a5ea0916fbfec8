import { describe, expect, it } from "vitest";
import {
  EXECUTION_SERVER,
  genesisOrder,
  MEMBERS,
  order,
  REGULATOR,
  requestIdOf,
  testOf,
  ToyHolder,
} from "../../testing/toy.test-support.ts";
import { type Member, readyMember } from "../member.test-support.ts";

const SECRET = { text: "amaraokafor", object: "account/2", field: "holder" };
const BASIC = { profile: "basic", testers: ["acceptance-test-server-1"] } as const;

/** A member that is not a tester, and a deposit that it is about to receive. */
function prepare(options = {}) {
  const [member, holder] = [readyMember(MEMBERS[2], options !== BASIC), new ToyHolder()];
  member.change(holder.change(genesisOrder(["account/1"], options), { "account/1": 100 }));
  const deposit = order({ to: 1, amount: 1 }, { operation: "deposit", key: "a", ...options });
  const record = holder.change(deposit, { "account/1": 101 });
  const askForTest = (): void => {
    member.clear();
    const asked = { requestId: requestIdOf(record), attempt: 1, test: true, reply: false, escalate: false };
    member.receive(REGULATOR, { kind: "answerAgain", requests: [asked] });
  };
  const fetchForbidden = () =>
    member.receive(EXECUTION_SERVER, { kind: "fetch", fetch: "f", ...deposit, objects: ["account/9"], at: [] });
  member.clear();
  return { member, record, askForTest, fetchForbidden };
}

describe.each<[string, (member: Member) => void]>([
  ["in the same process", () => {}],
  ["after a replay", (member) => member.restart()],
  ["after a checkpoint", (member) => member.restartFrom(member.checkpoint())],
])("%s, a member that is not a tester", (_, restart) => {
  it("does not look for leaks or accesses again in a batch that it has cleared", () => {
    const { member, record, askForTest, fetchForbidden } = prepare();
    member.change(record);
    member.secrets = [SECRET];
    restart(member);
    member.key();
    fetchForbidden();
    askForTest();
    expect(member.answers().map(({ isDoubted }) => isDoubted)).toEqual([undefined]);
    expect(member.tests()).toMatchObject([{ secrets: [], accesses: [{ mode: "read" }, { mode: "write" }] }]);
  });

  it.each(["a secret", "a denied fetch"])("doubts a batch with %s, and tests it in full", (finding) => {
    const { member, record, askForTest, fetchForbidden } = prepare();
    if (finding === "a secret") member.secrets = [SECRET];
    else fetchForbidden();
    member.change(record);
    expect(member.answers()).toMatchObject([{ isDoubted: true }]);
    restart(member);
    askForTest();
    expect(member.answers()).toMatchObject([{ isDoubted: true }]);
    expect(member.tests().map(({ secrets }) => secrets)).toEqual([undefined]);
  });
});

it.each([
  [[], undefined],
  [[SECRET], [SECRET]],
])("in the basic profile, a member's votes name secrets only if it found some at first", (atFirst, named) => {
  const { member, record, askForTest } = prepare(BASIC);
  member.secrets = atFirst;
  member.change(record);
  member.secrets = [SECRET];
  askForTest();
  expect(member.sent("acceptance-test-server", "memberAnswer").map(({ secrets }) => secrets)).toEqual([named]);
});

it("a test that times out is repeated once with more time, if another regulator has taken over", () => {
  const { member, record, askForTest } = prepare();
  const unable = { kind: "unable", detail: "timed out" } as const;
  member.change(record);
  askForTest();
  member.key(9);
  member.clear();
  member.tested(testOf(record), unable);
  expect([member.answers(), member.tests()]).toMatchObject([[], [{ isPatient: true }]]);
  member.tested(testOf(record), unable);
  expect(member.answers()).toMatchObject([{ verdict: unable }]);
});
