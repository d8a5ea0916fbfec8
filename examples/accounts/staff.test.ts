/** The example with operations for staff, who disable and delete accounts and change their addresses. */
import {
  type AccessDefinition,
  type ContractDefinition,
  compareContracts,
  type OperationDefinition,
  type Transaction,
} from "@redoubt/application/internal";
import { TestKit } from "@redoubt/application/test";
import { beforeEach, expect, test } from "vitest";
import { z } from "zod";
import acceptance from "./acceptance.ts";
import contract from "./contract.ts";
import execution from "./execution.ts";

const input = z.object({ id: z.string(), ids: z.array(z.string()), from: z.string(), to: z.string().nullable() });
const common = { title: "Staff", input, output: z.object({}), access: [] };
const ENTRIES: Record<string, AccessDefinition[]> = {
  "by-name": [
    { object: "user/{id}", mode: "upsert" },
    { object: "user/{id}", mode: "delete" },
    { object: "log/{id}", mode: "read" },
  ],
  "by-list": [{ object: "user/{ids[]}", mode: "write" }],
  "by-lookup": [{ find: "user", where: { email: "{from}" }, mode: "write" }],
  "by-query": [{ query: "user", where: { email: "{from}" }, mode: "write" }],
};
const operations: Record<string, OperationDefinition> = {};
const handlers: Record<string, unknown> = { ...execution };
for (const [name, access] of Object.entries(ENTRIES)) {
  operations[name] = { ...common, access };
  handlers[name] = (transaction: Transaction<ContractDefinition>, { id, to }: z.output<typeof input>) =>
    to === null
      ? transaction.delete(`user/${id}`)
      : transaction.set(`user/${id}`, { id, email: to, isVerified: false });
}
for (const action of ["disable", "enable", "delete"] as const) {
  operations[action] = { ...common, account: { action, user: "{id}" } };
  handlers[action] = () => undefined;
}
const anything = { accept: () => undefined, reply: () => ({}) };
const kit = new TestKit({
  contract: {
    ...contract,
    objects: {
      user: { ...contract.objects.user, indexes: { byEmail: { by: ["email"] } } },
      log: { key: "{id}", schema: z.string() },
    },
    operations: { ...contract.operations, ...operations },
  },
  execution: handlers,
  acceptance: {
    ...acceptance,
    $policies: {},
    ...Object.fromEntries(Object.keys(operations).map((name) => [name, anything])),
  },
});

const password = "correct horse";
let [count, email, user] = [0, "", ""];
beforeEach(async () => {
  email = `user-${++count}@example.org`;
  user = (await kit.run("register", { email, password })).user as string;
});

async function statusOf(...request: Parameters<TestKit["run"]>): Promise<number> {
  const { outcome, reply } = await kit.run(...request);
  expect(outcome).toEqual({ pass: true });
  return reply.status;
}
const inputOf = (more: object = {}) => ({ id: user, ids: [user], from: email, to: email, ...more });
const staff = async (operation: string, more?: object) => expect(await statusOf(operation, inputOf(more))).toBe(200);
const forgot = async () => (await kit.run("forgot-password", { email })).code;
const mailCodes = async () => [await forgot(), (await kit.run("send-verification", {}, { user })).code];
const useCodes = async ([reset, code]: (string | undefined)[]) => [
  await statusOf("reset-password", { code: reset, password }),
  await statusOf("verify", { code }),
];

test.each([...Object.keys(ENTRIES), "change-email"])(
  "codes stay revoked when %s changes the address back",
  async (name) => {
    const change = (from: string, to: string) =>
      name in ENTRIES ? staff(name, { from, to }) : statusOf(name, { email: to }, { user });
    const codes = await mailCodes();
    await change(email, `new-${email}`);
    await change(`new-${email}`, email);
    const fresh = await mailCodes();
    expect([await useCodes(codes), await useCodes(fresh)].flat()).toEqual([400, 400, 200, 200]);
  },
);

test("codes stay revoked when the user's object is created again, and the limit on mails stays", async () => {
  const [codes] = [await mailCodes(), await forgot(), await forgot()];
  await staff("by-name", { to: null });
  await staff("by-name");
  expect([await useCodes(codes), await forgot()]).toEqual([[400, 400], undefined]);
});

test("a write that stores the same address revokes nothing", async () => {
  const codes = await mailCodes();
  await staff("by-name", { to: email.toUpperCase() });
  expect(await useCodes(codes)).toEqual([200, 200]);
});

test("a disabled account has no login and no codes, and gets only its password back", async () => {
  const [codes, credential] = [await mailCodes(), kit.value(`$credential/${user}`)];
  await staff("disable");
  await staff("disable");
  expect([await statusOf("login", { email, password }), await forgot()]).toEqual([401, undefined]);
  expect(await useCodes(codes)).toEqual([400, 400]);
  await staff("enable");
  expect([await statusOf("login", { email, password }), await useCodes(codes)]).toEqual([200, [400, 400]]);
  expect(kit.value(`$credential/${user}`)).not.toEqual(credential);
});

test("a deleted account leaves nothing of Redoubt's, and does not come back", async () => {
  await mailCodes();
  for (const action of ["delete", "disable", "enable"]) {
    await staff(action);
    expect(kit.objects().filter((object) => object.endsWith(user))).toEqual([`user/${user}`]);
  }
});

test.each(["disable", "delete"])("%s shuts out a user of an identity provider until enable", async (action) => {
  await staff(action, { id: "oidc~ada" });
  expect(kit.value("$credential/oidc~ada")).toEqual({ verifier: "disabled:" });
  await staff("enable", { id: "oidc~ada" });
  expect(kit.value("$credential/oidc~ada")).toBeNull();
});

test.each([
  ["by-name", "$codes/", true],
  ["disable", "$credential/", false],
  ["delete", "$credential/", false],
])("a compromised server cannot run %s without its write to %s", async (name, prefix, passesInHistory) => {
  await mailCodes();
  const record = await kit.execute(name, inputOf({ to: `new-${email}` }));
  const forged = { ...record, writes: record.writes.filter(({ object }) => !object.startsWith(prefix)) };
  expect(kit.judge(forged)).toMatchObject({ check: "credential" });
  expect(kit.judge({ ...forged, isPast: true }).pass).toBe(passesInHistory);
});

test("a bundle that revokes no codes can be replaced by one that does", () => {
  const before = JSON.parse(JSON.stringify(kit.contract));
  before.operations["by-name"].access = ENTRIES["by-name"];
  expect(compareContracts(before, { ...kit.contract, version: contract.version + 1 }).problems).toEqual([]);
});
