/** A fixed series of honest transfers and attacks on the bank, whose outcome does not depend on timing. */
import { expect } from "vitest";
import { EXPLOIT_AMOUNT } from "../applications/application-folders.ts";
import { type Caller, callUntilAnswered } from "../harness/http.ts";
import { balance } from "../load/bank.ts";

export const CUSTOMERS = Array.from({ length: 1_000 }, (_, index) => index + 1);
export const ROUND = 200;
/** The attacker owns accounts 1 and 2, and spreads money to those up to this one. */
const SPREAD_TO = 10;

interface Transfer {
  readonly from: number;
  readonly to: number;
  readonly amount: number;
}

/** No account occurs twice in a round, so the order within it does not matter. */
function roundOf(round: number): Transfer[] {
  const others = CUSTOMERS.length - SPREAD_TO;
  const other = (place: number): number => SPREAD_TO + 1 + ((place * 7 + round * 131) % others);
  const receiver = (place: number): number => 3 + ((place + round) % (SPREAD_TO - 2));
  return Array.from({ length: ROUND }, (_, index) => {
    // Some of the receivers' larger payments are covered only by the attacker's money.
    if (index === 0) return { from: receiver(0), to: receiver(3), amount: 40_000 + ((round * 9_973) % 90_000) };
    if (index === 1) return { from: receiver(1), to: other(2), amount: round % 10 === 5 ? 120_000 : 5 };
    return { from: other(2 * index), to: other(2 * index + 1), amount: 1 + ((index * round) % 500) };
  });
}

export async function sendRounds(caller: Caller, from: number, to: number): Promise<void> {
  for (let round = from; round < to; round++) {
    const replies = await Promise.all(roundOf(round).map((input) => callUntilAnswered(caller, "transfer", input)));
    expect(replies.filter(({ status }) => status !== 200 && status !== 422)).toEqual([]);
  }
}

/** Creates money, and spreads it with ordinary transfers. Returns the ID of the request that created it. */
export async function exploit(attacker: Caller): Promise<string> {
  const created = await callUntilAnswered(attacker, "transfer", { from: 1, to: 2, amount: EXPLOIT_AMOUNT });
  expect(created.status).toBe(200);
  for (let to = 3; to <= SPREAD_TO; to += 2)
    expect((await callUntilAnswered(attacker, "transfer", { from: 2, to, amount: 150_000 })).status).toBe(200);
  return created.headers["redoubt-request-id"] as string;
}

export async function inChunks<Value>(each: (customer: number) => Promise<Value>): Promise<Value[]> {
  const values: Value[] = [];
  for (let from = 0; from < CUSTOMERS.length; from += 100)
    values.push(...(await Promise.all(CUSTOMERS.slice(from, from + 100).map(each))));
  return values;
}

export const balancesOf = (caller: Caller): Promise<unknown[]> => inChunks((customer) => balance(caller, customer));
