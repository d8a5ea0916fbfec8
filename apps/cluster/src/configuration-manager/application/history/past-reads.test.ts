import {
  type ContractJson,
  judgeStored,
  parseObject,
  planIndexChange,
  prepareAcceptance,
  storedTypes,
} from "@redoubt/application/internal";
import { expect, test } from "vitest";
import { z } from "zod";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
import { AdministrationError } from "../../api/actor.ts";
import { Accounts } from "../data-export/accounts.test-support.ts";
import { type Judge, judgementOf } from "./judge.ts";
import { PastReadsJudge } from "./past-reads.ts";
import type { HistoryChange } from "./stream-types.ts";

const schema = z.strictObject({ balance: z.int() });
const ranked = (order: string) => ({ schema, indexes: { ranked: { order: [order] } } });
const QUERY = [{ query: "account", limit: 2, as: "page" }] as const;

/** Its test rejects a change that sees account b. */
function judgeOf(contract: ContractJson): Judge {
  const accept = ({ data, before }: { data?: { page?: unknown[] }; before: Map<string, unknown> }) =>
    (data?.page ? data.page[1] : before.get("account/b")) ? { check: "overlap", detail: "" } : undefined;
  const prepared = prepareAcceptance(contract, { ping: { accept } });
  if (!prepared.ok) throw new Error(JSON.stringify(prepared.error));
  return {
    close: async () => undefined,
    judge: async (changes) =>
      changes
        .map((change) => judgeStored(prepared.value, { ...change, isPast: true }, parseObject))
        .map((outcome) => judgementOf(outcome.pass ? { kind: "pass" } : { ...outcome, kind: "fail" })),
  };
}

/** Judges one change from before account b existed, and one from after. */
async function check(accounts: Accounts, contract: ContractJson, history = accounts.history): Promise<string[]> {
  const past = accounts.version(ranked("balance")).contract;
  const changes: HistoryChange[] = [];
  for (const id of ["a", "b"]) {
    accounts.write(past, `account/${id}`, '{"balance":1}');
    const reads = ["account/a", "$index/account.ranked/0"].map((object) => ({
      object,
      bytes: accounts.stored.get(object),
    }));
    const request = { operation: "ping", input: "{}", principal: "ada", now: 0, seed: id.repeat(64) };
    const result = { reads, writes: [], reply: '{"status":200,"body":null}', position: await history.end() };
    changes.push({ ...request, ...result } as unknown as HistoryChange);
  }
  const judge = new PastReadsJudge(judgeOf(contract), { contract, contractOf: () => past, history });
  return (await judge.judge(changes)).map((each) => (each.kind === "pass" ? "pass" : `${each.kind} ${each.check}`));
}

test("a corrected query sees the rows of that time", async () => {
  const accounts = new Accounts(testFolder());
  expect(await check(accounts, accounts.version(ranked("balance"), [], QUERY).contract)).toEqual([
    "pass",
    "fail overlap",
  ]);
});

test("so does a query whose index has been rebuilt since", async () => {
  const accounts = new Accounts(testFolder());
  const { contract } = accounts.version(ranked("balance"), [], QUERY);
  const damaged = [{ type: "account", kind: "index", stored: "ranked" }] as const;
  const rebuilt = planIndexChange(storedTypes([contract]), contract, 1, { damaged }).contract;
  expect(await check(accounts, rebuilt)).toEqual(["pass", "fail overlap"]);
});

test("an object that the access list has gained is read as it was", async () => {
  const accounts = new Accounts(testFolder());
  const { contract } = accounts.version({ schema }, [], [{ object: "account/b", mode: "read" }]);
  expect(await check(accounts, contract)).toEqual(["pass", "fail overlap"]);
});

test("an index that did not exist is neither taken as empty nor confused with one of its name", async () => {
  const accounts = new Accounts(testFolder());
  const { contract } = accounts.version(ranked("-balance"), [], QUERY);
  expect(await check(accounts, contract)).toEqual(["unjudged index", "unjudged index"]);
});

test("a change whose state cannot be read is not judged", async () => {
  const accounts = new Accounts(testFolder());
  const { contract } = accounts.version(ranked("balance"), [], QUERY);
  const valuesAt = () => Promise.reject(new AdministrationError("unavailable", "No master."));
  expect(await check(accounts, contract, { ...accounts.history, valuesAt })).toEqual([
    "pass",
    "unjudged missing-evidence",
  ]);
});
