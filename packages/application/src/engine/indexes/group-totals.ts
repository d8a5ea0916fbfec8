/**
 * What an index stores for each group: the number of its rows or, in an index with `sum`, that number followed by the sums.
 * Sums are decimal strings, so they stay exact however large they grow in between.
 */
import type { IndexContract } from "../../model/contract/contract-json.ts";
import { fieldValue } from "./index-entries.ts";
import { LimitExceeded } from "./object-reader.ts";

/** Bounds the work on totals that a compromised server wrote and no test has rejected yet. */
const DIGITS_MAX = 40;

export const countIn = (totals: unknown): number => Number(Array.isArray(totals) ? totals[0] : totals);

export const sumIn = (totals: unknown, position: number): bigint =>
  Array.isArray(totals) ? BigInt(String(totals[position + 1]).slice(0, DIGITS_MAX)) : 0n;

/** The totals after a row has joined or left the group; null when it is empty. */
export function withRow({ sum }: IndexContract, totals: unknown, row: unknown, sign: 1 | -1): unknown {
  const count = countIn(totals) + sign;
  if (!(count > 0)) return null;
  if (!sum) return count;
  const sums = sum.map((field, position) => {
    const value = fieldValue(row, field);
    return String(sumIn(totals, position) + BigInt(Number.isInteger(value) ? sign * (value as number) : 0));
  });
  return [count, ...sums];
}

/** By field, over the totals of several groups. */
export function sumsOf(
  { sum = [] }: IndexContract,
  fields: readonly string[],
  groups: readonly unknown[],
): Record<string, number> {
  const entries = fields.map((field): [string, number] => {
    const total = Number(groups.reduce<bigint>((sofar, totals) => sofar + sumIn(totals, sum.indexOf(field)), 0n));
    if (!Number.isSafeInteger(total)) throw new LimitExceeded(`the sum of ${field} is beyond ±2^53`);
    return [field, total];
  });
  return Object.fromEntries(entries);
}
