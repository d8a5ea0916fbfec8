/** Runs work while clients use the bank, and then checks every customer's money against the replies. */
import { strict as assert } from "node:assert";
import type { Caller } from "../harness/http.ts";
import { balance } from "../load/bank.ts";
import { Load } from "../load/closed-loop.ts";

const [FIRST, LAST] = [301, 320];
const ANSWERS_LIMIT_MS = 120_000;

async function totals(caller: Caller): Promise<Map<number, number>> {
  const customers = Array.from({ length: LAST - FIRST + 1 }, (_, index) => FIRST + index);
  const balances = await Promise.all(customers.map((customer) => balance(caller, customer)));
  return new Map(balances.map(({ customer, checking, savings }) => [customer, checking + savings]));
}

/** @param work gets a function that resolves when twenty more requests have been answered */
export async function underLoad(caller: Caller, work: (served: () => Promise<void>) => Promise<void>): Promise<string> {
  const expected = await totals(caller);
  const load = new Load(caller, { first: FIRST, last: LAST, callers: 4, ratePerSecond: 8, random: Math.random });
  const served = (): Promise<void> => load.answers(20, ANSWERS_LIMIT_MS);
  const startedAtMs = performance.now();
  load.start();
  try {
    await served();
    load.startGap();
    await work(served);
    await served();
  } finally {
    await load.drain();
  }
  const figures = `${Math.round((performance.now() - startedAtMs) / 1000)} s, ${load.answered} requests, ${load.repeated} retried, longest pause of writes ${(load.longestGapMs / 1000).toFixed(1)} s`;
  assert.deepEqual({ unanswered: load.unanswered, harmed: load.harmed }, { unanswered: [], harmed: [] });
  const add = (customer: number, amount: number) => expected.set(customer, (expected.get(customer) ?? 0) + amount);
  for (const { operation, input } of load.take().filter(({ status }) => status === 200)) {
    if (operation === "deposit") add(input.customer, input.amount);
    if (operation === "write-check") add(input.customer, -input.amount);
    if (operation === "transfer") {
      add(input.from, -input.amount);
      add(input.to, input.amount);
    }
  }
  assert.deepEqual(await totals(caller), expected, "a request was lost or took effect twice");
  return figures;
}
