/** Account operations in the test kit, and what a compromised execution server might send in their place. */
import { type AcceptanceRecord, compareContracts, compileContract } from "@redoubt/application/internal";
import { TestKit } from "@redoubt/application/test";
import { beforeEach, describe, expect, test } from "vitest";
import { z } from "zod";
import acceptance from "./acceptance.ts";
import contract from "./contract.ts";
import execution from "./execution.ts";

const ANN = { email: "ann@example.org", password: "correct horse" };
const EVE = { email: "eve@example.org", password: "battery staple" };
const NEW = { password: "another password" };

let kit: TestKit;
let ann: string;
let eve: string;
beforeEach(async () => {
  kit = new TestKit({ contract, execution, acceptance });
  ann = (await kit.run("register", ANN)).user as string;
  eve = (await kit.run("register", EVE)).user as string;
});

const credentialOf = (user: string) => kit.value(`$credential/${user}`) as { verifier: string };
const failedCheck = (record: AcceptanceRecord): string | undefined => {
  const outcome = kit.judge(record);
  return outcome.pass ? undefined : outcome.check;
};
const withPart = (record: AcceptanceRecord, $account: unknown): AcceptanceRecord => ({
  ...record,
  reply: { status: 200, body: JSON.parse(JSON.stringify({ ...(record.reply.body as object), $account })) },
});
const withCredential = (record: AcceptanceRecord, after: unknown): AcceptanceRecord => ({
  ...record,
  writes: record.writes.map((write) => (write.object.startsWith("$credential/") ? { ...write, after } : write)),
});

describe("in the test kit", () => {
  test("a user logs in, changes the password and leaves", async () => {
    const login = await kit.run("login", ANN);
    expect(login.reply.body).toEqual({ id: ann, token: `test-token.${ann}` });
    expect(JSON.stringify([login.record, credentialOf(ann)])).not.toContain(ANN.password);
    await kit.run("change-password", {}, { user: ann });
    expect((await kit.run("login", ANN)).user).toBe(ann);
    await kit.run("change-password", NEW, { user: ann });
    expect((await kit.run("login", { ...ANN, ...NEW })).user).toBe(ann);
    expect((await kit.run("login", ANN)).reply).toEqual((await kit.run("login", { ...ANN, email: "x@y.org" })).reply);
    await kit.run("leave", {}, { user: ann });
    expect((await kit.run("change-password", NEW, { user: ann })).outcome.pass).toBe(true);
    expect(credentialOf(ann)).toBeNull();
  });

  test("an address in capitals names the same account", async () => {
    const capitals = { ...ANN, email: "Ann@Example.org" };
    expect([(await kit.run("register", capitals)).reply.status, (await kit.run("login", capitals)).user]).toEqual([
      409,
      ann,
    ]);
  });

  test("a stronger verifier replaces only the one that it was made for", async () => {
    const input = { previous: credentialOf(ann).verifier, verifier: "stronger" };
    const honest = await kit.execute("$rehash", input, { user: ann });
    expect(failedCheck(withCredential(honest, credentialOf(eve)))).toBe("credential");
    for (const verifier of ["stronger", "too late"]) {
      const { outcome } = await kit.run("$rehash", { ...input, verifier }, { user: ann });
      expect([outcome.pass, credentialOf(ann)]).toEqual([true, { verifier: "stronger" }]);
    }
    await kit.run("leave", {}, { user: ann });
    const late = await kit.run("$rehash", { ...input, previous: "stronger" }, { user: ann });
    expect([late.outcome.pass, credentialOf(ann)]).toEqual([true, null]);
  });

  test("a refused registration stores no credential", async () => {
    const { reply, record, outcome } = await kit.run("register", ANN);
    expect([reply.status, record.writes, outcome.pass]).toEqual([409, [], true]);
  });
});

describe("a forged credential", () => {
  test("is refused in a registration and in a password change", async () => {
    const registration = await kit.execute("register", { ...ANN, email: "new@example.org" });
    for (const honest of [registration, await kit.execute("change-password", NEW, { user: ann })]) {
      expect(failedCheck(honest)).toBeUndefined();
      expect(failedCheck(withCredential(honest, credentialOf(eve)))).toBe("credential");
      const writes = honest.writes.filter(({ object }) => !object.startsWith("$credential/"));
      expect(failedCheck({ ...honest, writes })).toBe("credential");
    }
  });

  test("is refused in a request that sets no password", async () => {
    const write = { object: `$credential/${ann}`, before: credentialOf(ann), after: credentialOf(eve) };
    for (const honest of [
      await kit.execute("change-password", {}, { user: ann }),
      await kit.execute("change-password", NEW, { user: eve }),
      await kit.execute("save-note", { text: "", pin: "0000" }, { user: ann }),
      await kit.execute("leave", {}, { user: eve }),
    ])
      expect(failedCheck({ ...honest, writes: [...honest.writes, write] })).toBe("access-template");
  });

  test("cannot be named by an application", () => {
    const steal = { ...contract.operations.me, access: [{ object: "$credential/{$user}", mode: "write" }] } as const;
    const compiled = compileContract({ ...contract, operations: { steal } });
    expect(compiled.ok || compiled.error).toMatchObject([{ message: "names that begin with $ are reserved" }]);
  });
});

describe("a forged identity", () => {
  test.each(["login", "$session"])("in the reply of %s is refused", async (operation) => {
    const honest = await kit.execute(operation, operation === "login" ? ANN : {}, { user: ann });
    expect(failedCheck(withPart(honest, { user: ann, ...credentialOf(ann) }))).toBeUndefined();
    const forged = [{ user: ann, ...credentialOf(eve) }, { user: eve, ...credentialOf(ann) }, undefined];
    for (const part of forged) expect(failedCheck(withPart(honest, part))).toBe("credential");
  });

  test("in the reply of a registration is refused", async () => {
    const honest = await kit.execute("register", { ...EVE, email: "eve2@example.org" });
    expect(failedCheck(withPart(honest, { user: ann, ...credentialOf(eve) }))).toBe("credential");
  });

  test("is refused when the work was done for another user", async () => {
    const forAnn = [
      await kit.execute("save-note", { text: "", pin: "0000" }, { user: ann }),
      await kit.execute("change-password", NEW, { user: ann }),
      await kit.execute("me", {}, { user: ann }),
    ];
    const checks = forAnn.map((record) => failedCheck({ ...record, principal: `user:${eve}` }));
    expect(checks).toEqual(["completeness", "completeness", "reply-derived"]);
  });
});

test("a new version cannot turn a secret into an ordinary field", () => {
  const open = { ...contract.operations["open-note"], input: z.object({ pin: z.string() }) };
  const next = compileContract({ ...contract, version: 2, operations: { ...contract.operations, "open-note": open } });
  const { problems = [] } = next.ok ? compareContracts(kit.contract, next.value) : {};
  expect(
    problems.filter((problem) => !("accept" in problem)),
    "no consent helps",
  ).toMatchObject([{ where: "operation open-note", message: expect.stringContaining("pin must stay a secret()") }]);
});
