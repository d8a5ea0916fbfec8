import { planIndexChange, storedTypes } from "@redoubt/application/internal";
import { pino } from "pino";
import { expect, test } from "vitest";
import { z } from "zod";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
import { TestJobs } from "../../testing/test-jobs.test-support.ts";
import { Accounts } from "./accounts.test-support.ts";
import { Verifications } from "./verifications.ts";

const ada = { name: "ada", role: "admin", via: "console" } as const;
const TREE = "$index/account.byCurrency/";
const row = (id: number, balance = id): string =>
  `2:${JSON.stringify({ balance, currency: "EUR", iban: `DE${id}`, id })}`;

function filled(step = 'currency: "EUR", iban: "DE" + old.id') {
  const accounts = new Accounts(testFolder());
  const schema = z.strictObject({ id: z.int(), balance: z.int(), currency: z.string(), iban: z.string() });
  const indexes = { byCurrency: { by: ["currency"], order: ["-id"], sum: ["balance"] } };
  const { hash, contract } = accounts.version({ schema, indexes, unique: [["iban"]] }, [step]);
  const write = (id: number, value: string): void => accounts.write(contract, `account/${id}`, value);
  for (let id = 0; id < 300; id++) write(id, row(id));
  for (let id = 100; id < 140; id++) write(id, "null");
  const applications = { current: hash, contracts: [contract], contractOf: () => contract };
  const jobs = new TestJobs();
  const state = { replicas: [], auditIndex: () => expect.unreachable() };
  const deployment = { isRunning: false };
  const parts = { ...accounts, applications, jobs, log: pino({ enabled: false }), hasTraffic: () => false, state };
  const verifications = new Verifications({ ...parts, isDeploying: () => deployment.isRunning });
  verifications.jobs.open();
  const verify = async (meanwhile?: (id: string) => unknown) => {
    const { id } = await verifications.start(undefined, ada);
    await meanwhile?.(id);
    await jobs.step();
    const { indexes } = await verifications.progress(id);
    return (indexes ?? expect.unreachable()).map(({ differences, examples }) =>
      [...differences, ...examples].join(" "),
    );
  };
  return { accounts, contract, write, verify, jobs, verifications, deployment };
}

test("maintained indexes agree, whatever is written meanwhile", async () => {
  const { accounts, write, verify } = filled();
  const traffic = (): void => {
    write(1, "null");
    write(1_000, row(1_000));
  };
  expect([await verify(traffic), accounts.holds]).toEqual([["", ""], 0]);
});

test.each([
  ["a wrong sum", "account/7", row(7, 8), "sums", ""],
  ["an object without entries", "account/500", row(500), "entries counts sums account/500", "values account/500"],
  ["entries without an object", "account/0", "null", "entries counts account/0", "values account/0"],
  ["a duplicate", "account/7", row(7).replace("DE7", "DE8"), "", "values account/7"],
  ["an upgrade without a record", "account/7", '{"balance":7,"id":7}', "records account/7", "records account/7"],
  ["a lost page", `${TREE}1`, "null", expect.stringContaining("entries pages"), ""],
  ["a page number that would be used again", `${TREE}last`, "1", expect.stringContaining("pages"), ""],
])("%s is found", async (_, object, bytes, ...expected) => {
  const { accounts, verify } = filled();
  accounts.stored.set(object, bytes);
  expect(await verify()).toEqual(expected);
});

test("entries that a search would not reach are found, although none is missing", async () => {
  const { accounts, verify } = filled();
  const root = JSON.parse(accounts.stored.get(`${TREE}0`) ?? "");
  accounts.stored.set(`${TREE}0`, JSON.stringify({ ...root, children: root.children.toReversed() }));
  expect((await verify())[0]).toContain("pages");
});

test("an object that a repair restored in an old schema is named", async () => {
  const { write, verify } = filled();
  write(7, '{"balance":7,"id":7}');
  expect(await verify()).toEqual(["entries counts sums records account/7", "values records account/7"]);
});

test.each([
  ["iban: old.bank.iban", "fails on account/7"],
  ["iban: process.exit(1)", "crashed"],
])("the upgrade %s ends the verification with an error", async (step, message) => {
  const { accounts, write, verify } = filled(step);
  write(7, '{"balance":7,"id":7}');
  await expect(verify()).rejects.toThrow(message);
  expect(accounts.holds).toBe(0);
});

test("the job ends without a caller, and says what differs but names no object", async () => {
  const { accounts, jobs, verifications } = filled();
  accounts.stored.set("account/7", row(7, 8));
  const [first, second] = [await verifications.start(undefined, ada), await verifications.start(["account"], ada)];
  expect((await verifications.progress(first.id)).indexes).toBeNull();
  await jobs.step();
  for (const { id } of [first, second])
    expect(jobs.get(id).stored).toMatchObject({ state: "done", detail: expect.stringMatching(/^1 of 2 differ[^/]*$/) });
  expect(accounts.holds).toBe(0);
});

test("a cancelled job has no result, and none starts during a deployment", async () => {
  const { accounts, jobs, verify, deployment } = filled();
  await expect(verify((id) => jobs.cancel(id, ada, "too slow"))).rejects.toThrow("was cancelled");
  deployment.isRunning = true;
  await expect(verify()).rejects.toThrow("A deployment");
  expect(accounts.holds).toBe(0);
});

test("only what is damaged is built again", () => {
  const { contract } = filled();
  const damaged = [{ type: "account", kind: "unique", stored: "iban" }] as const;
  const change = planIndexChange(storedTypes([contract]), contract, 3, { damaged });
  expect(change).toMatchObject({ built: [{ stored: "iban~3" }], dropped: damaged });
});
