import { planIndexChange, storedTypes } from "@redoubt/application";
import { expect, test } from "vitest";
import { z } from "zod";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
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
  const verifications = new Verifications({
    ...accounts,
    applications,
    isDeploying: () => false,
    hasTraffic: () => false,
  });
  const verify = async (meanwhile?: () => void) => {
    const { id } = await verifications.start(undefined, ada);
    meanwhile?.();
    for (;;) {
      const { indexes } = await verifications.step(id, ada);
      if (indexes) return indexes.map(({ differences, examples }) => [...differences, ...examples].join(" "));
    }
  };
  return { accounts, contract, write, verify };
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

test("only what is damaged is built again", () => {
  const { contract } = filled();
  const damaged = [{ type: "account", kind: "unique", stored: "iban" }] as const;
  const change = planIndexChange(storedTypes([contract]), contract, 3, { damaged });
  expect(change).toMatchObject({ built: [{ stored: "iban~3" }], dropped: damaged });
});
