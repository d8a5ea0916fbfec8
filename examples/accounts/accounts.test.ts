/** Codes in the test kit, and what a compromised execution server might send in their place. */
import { type AcceptanceRecord, compareContracts, compileContract } from "@redoubt/application/internal";
import { TestKit } from "@redoubt/application/test";
import { beforeEach, describe, expect, test } from "vitest";
import { z } from "zod";
import acceptance from "./acceptance.ts";
import contract from "./contract.ts";
import execution from "./execution.ts";

const MINUTE_MS = 60_000;
const ADA = { email: "ada@example.org", password: "correct horse" };
const NEW = "battery staple";

let kit: TestKit;
let ada: { user: string };
beforeEach(async () => {
  kit = new TestKit({ contract, execution, acceptance });
  ada = { user: (await kit.run("register", ADA)).user as string };
});

const forgot = async (now = 0) => (await kit.run("forgot-password", { email: ADA.email }, { now })).code;
async function statusOf(operation: string, input: object, now = 0): Promise<number> {
  const { outcome, reply } = await kit.run(operation, input, { now });
  expect(outcome).toEqual({ pass: true });
  return reply.status;
}
const reset = (code: string | undefined, now = 0) => statusOf("reset-password", { code, password: NEW }, now);

describe("a reset code", () => {
  test("is mailed, is not stored, and sets the password once", async () => {
    const code = (await forgot()) as string;
    expect(kit.effects()).toMatchObject([
      { name: "codes", payload: { to: ADA.email, text: expect.stringContaining(code) } },
    ]);
    expect(JSON.stringify(kit.objects().map((object) => kit.value(object)))).not.toContain(code.slice(-32));
    expect([await reset(code), await reset(code)]).toEqual([200, 400]);
    expect([await statusOf("login", ADA), await statusOf("login", { ...ADA, password: NEW })]).toEqual([401, 200]);
  });

  test("is asked for with the same reply whether or not the address is registered", async () => {
    const unknown = await kit.run("forgot-password", { email: "nobody@example.org" });
    expect([unknown.outcome, unknown.effects]).toEqual([{ pass: true }, []]);
    for (let count = 0; count < 5; count++)
      expect((await kit.run("forgot-password", { email: ADA.email })).reply).toEqual(unknown.reply);
  });

  test("expires, and verifies no address", async () => {
    const code = await forgot();
    expect([await reset(code, 60 * MINUTE_MS), await statusOf("verify", { code })]).toEqual([400, 400]);
    expect(await reset(code, 59 * MINUTE_MS)).toBe(200);
  });

  test("is revoked by a change of the address, and by deleting the account", async () => {
    const first = await forgot();
    await kit.run("change-email", { email: "other@example.org" }, ada);
    expect(await reset(first)).toBe(400);
    const { code } = await kit.run("forgot-password", { email: "other@example.org" });
    await kit.run("leave", {}, ada);
    expect(await reset(code)).toBe(400);
    expect(kit.objects().filter((object) => object.endsWith(ada.user))).toEqual([]);
  });

  test("cannot be asked for so often that the mailbox fills or its owner has no valid one", async () => {
    const mails: { code: string; at: number }[] = [];
    for (let at = 0; at < 240 * MINUTE_MS; at += 5 * MINUTE_MS) {
      const code = await forgot(at);
      if (code) mails.push({ code, at });
      const input = { code: mails.at(-1)?.code, password: NEW };
      expect((await kit.execute("reset-password", input, { now: at + 5 * MINUTE_MS })).reply.status).toBe(200);
    }
    expect(mails.map(({ at }) => at / MINUTE_MS)).toEqual([0, 5, 10, 50, 100, 150, 200]);
    expect(await reset(mails[0]?.code)).toBe(200);
  });
});

test("a verification code verifies only the address that it was mailed to, once", async () => {
  const { code: first } = await kit.run("send-verification", {}, ada);
  await kit.run("change-email", { email: "boss@example.org" }, ada);
  expect(await statusOf("verify", { code: first })).toBe(400);
  const { code } = await kit.run("send-verification", {}, ada);
  expect([await statusOf("verify", { code }), await statusOf("verify", { code })]).toEqual([200, 400]);
  expect(kit.value(`user/${ada.user}`)).toMatchObject({ email: "boss@example.org", isVerified: true });
});

describe("a compromised execution server cannot", () => {
  const FAILED = { pass: false, check: "credential" };
  const replacing = (record: AcceptanceRecord, from: string, to: string): AcceptanceRecord => ({
    ...record,
    writes: record.writes.map((write) => ({
      ...write,
      after: JSON.parse(JSON.stringify(write.after).replace(from, to)),
    })),
  });

  test("redirect a code, put it into another link, give it to another user or drop its mail", async () => {
    const record = await kit.execute("forgot-password", { email: ADA.email });
    expect(kit.judge(record)).toEqual({ pass: true });
    for (const from of [ADA.email, "localhost", ada.user])
      expect(kit.judge(replacing(record, from, "eve@example.org"))).toMatchObject(FAILED);
    expect(kit.judge({ ...record, writes: [] }).pass).toBe(false);
  });

  test("accept a used code, or refuse a valid one", async () => {
    const input = { code: await forgot(), password: NEW };
    const accepted = await kit.execute("reset-password", input);
    await kit.run("reset-password", input);
    const refused = await kit.execute("reset-password", input);
    expect(kit.judge({ ...refused, reply: accepted.reply })).toMatchObject(FAILED);
    expect(kit.judge({ ...accepted, writes: [], reply: refused.reply })).toMatchObject({ check: "refusal-unproved" });
  });
});

describe("the contract", () => {
  const forgotWith = (change: object, account: object = {}): string => {
    const operation = contract.operations["forgot-password"];
    const changed = { ...operation, ...change, account: { ...operation.account, ...account } };
    const compiled = compileContract({
      ...contract,
      operations: { ...contract.operations, "forgot-password": changed },
    });
    return compiled.ok ? "" : compiled.error.map(({ message }) => message).join();
  };

  test("must not reveal addresses, or mail a code to one from the input", () => {
    expect(forgotWith({ output: z.object({ isKnown: z.boolean() }) })).toContain("whether an address is registered");
    expect(forgotWith({ refusals: { unknown: { status: 404, title: "No", detail: "No" } } })).toContain("refusals");
    expect(forgotWith({}, { to: "{email}" })).toContain("must be a string field of one object");
    expect(forgotWith({}, { text: "Hello" })).toContain("must contain {code}");
    expect(forgotWith({}, { effect: "other" })).toContain('with kind "mail"');
  });

  test("can gain codes and logouts in a later version", () => {
    const { register, login, leave } = contract.operations;
    const before = compileContract({ ...contract, effects: {}, operations: { register, login, leave } });
    expect(
      before.ok && compareContracts(before.value, { ...kit.contract, version: contract.version + 1 }).problems,
    ).toEqual([]);
  });
});
