import { type ClusterRange, type Digest, type RequestId, ZERO_DIGEST } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { nodeHasher } from "../../testing/hasher.test-support.ts";
import { digestOf, MEMBERS, makeChain, makeChange, type TestChange } from "../changes.test-support.ts";
import { classify, type Settlement, type SettlementQuestion } from "./settlement.ts";
import { checkList } from "./settlement-list.ts";

const [ONE, TWO, THREE] = MEMBERS as [string, string, string];
const EPOCH = 4;
const ALL: readonly ClusterRange[] = [{ from: 0, to: 9 }];

interface Setting {
  readonly lists: Readonly<Record<string, readonly TestChange[]>>;
  readonly head?: Digest;
  readonly faulty?: readonly string[];
  readonly struckOff?: readonly string[];
  readonly invalid?: readonly Digest[];
  readonly decided?: readonly RequestId[];
  readonly stale?: readonly Digest[];
  readonly members?: (cluster: number) => readonly string[];
}

function settle(setting: Setting): Settlement {
  const { head = ZERO_DIGEST, faulty = [], struckOff = [], invalid = [], decided = [], stale = [] } = setting;
  const question: SettlementQuestion = {
    clusters: ALL,
    clusterOf: (cluster) => ({
      members: setting.members?.(cluster) ?? MEMBERS,
      faultsTolerated: 1,
      struckOff: new Set(struckOff),
      head,
    }),
    lists: new Map(Object.entries(setting.lists).map(([member, list]) => [member, list.map(({ change }) => change)])),
    faulty: new Set(faulty),
    isInvalid: (digest) => invalid.includes(digest),
    isDecided: ({ manifest }) => manifest.some(({ requestId }) => decided.includes(requestId)),
    isUnreleased: () => false,
    isCurrent: ({ digest }) => !stale.includes(digest),
  };
  return classify(question);
}

const survivorsOf = (settlement: Settlement): Digest[] =>
  settlement.kind === "settled" ? settlement.survivors.map(({ digest }) => digest) : [];
const voidedOf = (settlement: Settlement): Digest[] =>
  settlement.kind === "settled" ? settlement.voided.map(({ digest }) => digest) : [];

const [first, second, third] = makeChain(["a", "b", "c"], EPOCH) as [TestChange, TestChange, TestChange];

describe("promises", () => {
  test("fewer than t+1 settle nothing", () => {
    expect(settle({ lists: { [ONE]: [first] } })).toEqual({ kind: "wait", undecided: [] });
  });

  test("t+1 empty lists settle, and what none of them lists is aborted", () => {
    expect(settle({ lists: { [ONE]: [], [TWO]: [] } })).toEqual({ kind: "settled", survivors: [], voided: [] });
  });

  test("clusters that never had members need none", () => {
    expect(settle({ lists: {}, members: () => [] })).toEqual({ kind: "settled", survivors: [], voided: [] });
  });

  test("t+1 are needed in every cluster", () => {
    const others = ["state-replica-4", "state-replica-5", "state-replica-6"];
    const members = (cluster: number) => (cluster === 9 ? others : MEMBERS);
    expect(settle({ lists: { [ONE]: [], [TWO]: [] }, members }).kind).toBe("wait");
    const lists = { [ONE]: [], [TWO]: [], "state-replica-4": [], "state-replica-6": [] };
    expect(settle({ lists, members }).kind).toBe("settled");
  });
});

describe("one change", () => {
  test("with t+1 equal copies survives", () => {
    expect(survivorsOf(settle({ lists: { [ONE]: [first], [TWO]: [first] } }))).toEqual([first.digest]);
  });

  test("that t+1 promised members lack is aborted", () => {
    const settlement = settle({ lists: { [ONE]: [first], [TWO]: [], [THREE]: [] } });
    expect(survivorsOf(settlement)).toEqual([]);
    expect(voidedOf(settlement)).toEqual([first.digest]);
  });

  test("that one member holds and one lacks waits for the third", () => {
    const lists = { [ONE]: [first], [TWO]: [] };
    expect(settle({ lists })).toEqual({ kind: "wait", undecided: [first.digest] });
    expect(survivorsOf(settle({ lists: { ...lists, [THREE]: [first] } }))).toEqual([first.digest]);
  });

  test("is aborted by t−s+1 members that lack it when the third is evicted", () => {
    const settlement = settle({ lists: { [ONE]: [first], [TWO]: [] }, struckOff: [THREE] });
    expect(voidedOf(settlement)).toEqual([first.digest]);
  });

  test("an evicted member that did promise counts like any other", () => {
    const lists = { [ONE]: [first], [TWO]: [], [THREE]: [first] };
    expect(survivorsOf(settle({ lists, struckOff: [THREE] }))).toEqual([first.digest]);
  });

  test("a member whose list was impossible counts as evicted", () => {
    expect(voidedOf(settle({ lists: { [ONE]: [first], [TWO]: [] }, faulty: [THREE] }))).toEqual([first.digest]);
  });

  test("found invalid is aborted however many hold it", () => {
    const settlement = settle({ lists: { [ONE]: [first], [TWO]: [first] }, invalid: [first.digest] });
    expect(voidedOf(settlement)).toEqual([first.digest]);
  });

  test("of an epoch settled without it is aborted (I7)", () => {
    const settlement = settle({ lists: { [ONE]: [first], [TWO]: [first] }, stale: [first.digest] });
    expect(voidedOf(settlement)).toEqual([first.digest]);
  });

  test("of an already decided request is listed neither as a survivor nor as aborted", () => {
    const decided = [first.requestId];
    expect(settle({ lists: { [ONE]: [first], [TWO]: [first] }, decided })).toEqual({
      kind: "settled",
      survivors: [],
      voided: [],
    });
  });

  test("that follows neither the head nor a survivor is aborted", () => {
    const head = digestOf("other head");
    expect(voidedOf(settle({ lists: { [ONE]: [first], [TWO]: [first] }, head }))).toEqual([first.digest]);
  });

  test("outside the clusters of the epoch is aborted", () => {
    const outside = makeChange({ request: "x", epoch: EPOCH, clusters: [5, 77] });
    expect(voidedOf(settle({ lists: { [ONE]: [outside], [TWO]: [outside] } }))).toEqual([outside.digest]);
  });
});

describe("a change from before batches, in several clusters", () => {
  const others = [ONE, "state-replica-4", "state-replica-5"];
  const members = (cluster: number) => (cluster === 7 ? others : MEMBERS);
  const both = makeChange({ request: "both", epoch: EPOCH, clusters: [5, 7] });

  test("a change that is missing in one of its clusters is aborted in all", () => {
    const lists = { [ONE]: [both], [TWO]: [both], "state-replica-4": [], "state-replica-5": [] };
    expect(voidedOf(settle({ lists, members }))).toEqual([both.digest]);
  });

  test("a change survives only with t+1 copies in each", () => {
    const lists = { [ONE]: [both], [TWO]: [both], "state-replica-4": [] };
    expect(settle({ lists, members })).toEqual({ kind: "wait", undecided: [both.digest] });
    const more = { ...lists, "state-replica-5": [both] };
    expect(survivorsOf(settle({ lists: more, members }))).toEqual([both.digest]);
  });
});

describe("chains", () => {
  test("survivors are listed in chain order, whatever the order of the lists", () => {
    const settlement = settle({ lists: { [ONE]: [third, first, second], [TWO]: [second, third, first] } });
    expect(survivorsOf(settlement)).toEqual([first.digest, second.digest, third.digest]);
  });

  test("all successors of an aborted change are aborted", () => {
    const lists = { [ONE]: [first, second, third], [TWO]: [first, second, third] };
    const settlement = settle({ lists, invalid: [first.digest] });
    expect(survivorsOf(settlement)).toEqual([]);
    expect(new Set(voidedOf(settlement))).toEqual(new Set([first.digest, second.digest, third.digest]));
  });

  test("successors through another cluster are aborted too", () => {
    const left = makeChange({ request: "left", epoch: EPOCH, clusters: [1] });
    const joint = makeChange({ request: "joint", epoch: EPOCH, clusters: [1, 2], follows: { 1: left.digest } });
    const right = makeChange({ request: "right", epoch: EPOCH, clusters: [2], follows: joint.digest });
    const all = [left, joint, right];
    expect(survivorsOf(settle({ lists: { [ONE]: all, [TWO]: all } }))).toHaveLength(3);
    expect(survivorsOf(settle({ lists: { [ONE]: all, [TWO]: all }, invalid: [left.digest] }))).toEqual([]);
  });

  test("a successor of a waiting change waits too", () => {
    const lists = { [ONE]: [first, second], [TWO]: [second] };
    expect(settle({ lists })).toEqual({ kind: "wait", undecided: [first.digest, second.digest] });
  });

  test("a verified predecessor needs no copies: its successor continues the verified head", () => {
    const lists = { [ONE]: [first, second], [TWO]: [second] };
    const settlement = settle({ lists, head: first.digest, decided: [first.requestId] });
    expect(survivorsOf(settlement)).toEqual([second.digest]);
  });

  test("of two successors of one change at most one survives", () => {
    const fork = makeChange({ request: "fork", epoch: EPOCH });
    const settlement = settle({ lists: { [ONE]: [first], [TWO]: [fork], [THREE]: [first] } });
    expect(survivorsOf(settlement)).toEqual([first.digest]);
    expect(voidedOf(settlement)).toEqual([fork.digest]);
  });
});

describe("a member's list", () => {
  const check = (changes: readonly TestChange[], isOwn = true) =>
    checkList(
      nodeHasher,
      () => isOwn,
      changes.map(({ summary }) => summary),
    );

  test("that is valid is accepted, without duplicates", () => {
    expect(check([first, second, first])).toEqual({ kind: "list", changes: [first.change, second.change] });
  });

  test("with two contents for a request id is impossible", () => {
    const again = makeChange({ request: "a", epoch: EPOCH, reply: "other", follows: first.digest });
    expect(check([first, again])).toEqual({ kind: "impossible", reason: "two contents for a request id" });
  });

  test("with two contents for a version is impossible", () => {
    const write = (text: string) => ({
      object: "account/1",
      number: 1,
      epoch: EPOCH,
      c1: digestOf(text),
      parent: { number: 0, epoch: 0, c1: ZERO_DIGEST },
    });
    const left = makeChange({ request: "x", epoch: EPOCH, writes: [write("x")] });
    const right = makeChange({ request: "y", epoch: EPOCH, writes: [write("y")], follows: left.digest });
    expect(check([left, right])).toEqual({ kind: "impossible", reason: "two contents for a version" });
  });

  test("with two successors of one change is impossible, but only in the sender's own clusters", () => {
    const fork = makeChange({ request: "fork", epoch: EPOCH });
    expect(check([first, fork])).toEqual({ kind: "impossible", reason: "broken chain" });
    expect(check([first, fork], false).kind).toBe("list");
  });

  test("with a malformed summary, or with a read batch, which no member stores, is impossible", () => {
    const malformed = { kind: "impossible", reason: "malformed" };
    expect(check([{ ...first, summary: first.summary.subarray(0, -1) }])).toEqual(malformed);
    expect(check([makeChange({ request: "r", epoch: EPOCH, readOnly: true })])).toEqual(malformed);
  });

  test("with a request in two batches is impossible, at whatever position", () => {
    const again = makeChange({ request: "x", epoch: EPOCH, follows: first.digest, more: [{ request: "a" }] });
    expect(check([first, again])).toEqual({ kind: "impossible", reason: "two contents for a request id" });
  });
});

describe("exhaustively, one change and three members", () => {
  type Answer = "copy" | "lack" | "silent";
  const answers: readonly Answer[] = ["copy", "lack", "silent"];

  test("the result depends only on how many show it and how many lack it", () => {
    for (const one of answers) {
      for (const two of answers) {
        for (const three of answers) {
          const given = [one, two, three];
          const lists: Record<string, readonly TestChange[]> = {};
          for (const [index, answer] of given.entries()) {
            if (answer !== "silent") lists[MEMBERS[index] as string] = answer === "copy" ? [first] : [];
          }
          const copies = given.filter((answer) => answer === "copy").length;
          const lacks = given.filter((answer) => answer === "lack").length;
          const settlement = settle({ lists });
          if (copies + lacks < 2) expect(settlement.kind).toBe("wait");
          else if (lacks >= 2) expect(survivorsOf(settlement)).toEqual([]);
          else if (copies >= 2) expect(survivorsOf(settlement)).toEqual([first.digest]);
          else expect(settlement.kind).toBe("wait");
        }
      }
    }
  });
});
