/** Summarises failures for display: counts and rates by component, node and cause. Pure. */
import type { CountedFailure } from "@redoubt/database";
import type { Component } from "@redoubt/shared";
import type { FailureSum } from "./types.ts";

interface Sum extends Omit<FailureSum, "meanBetweenMs" | "lastAt"> {
  firstAt: Date;
  lastAt: Date;
}

type Counted = Pick<CountedFailure, "component" | "node" | "cause" | "count" | "firstAt" | "lastAt">;

/** Newest first. */
export function sumFailures(rows: readonly Counted[]): FailureSum[] {
  const sums = new Map<string, Sum>();
  for (const { component, node, cause, count, firstAt, lastAt } of rows) {
    const key = `${component} ${node} ${cause}`;
    const sum = sums.get(key);
    if (!sum) sums.set(key, { component: component as Component, node, cause, count, firstAt, lastAt });
    else {
      sum.count += count;
      if (firstAt < sum.firstAt) sum.firstAt = firstAt;
      if (lastAt > sum.lastAt) sum.lastAt = lastAt;
    }
  }
  return [...sums.values()]
    .sort((left, right) => right.lastAt.getTime() - left.lastAt.getTime())
    .map(({ firstAt, lastAt, ...sum }) => ({
      ...sum,
      meanBetweenMs: sum.count < 2 ? null : Math.round((lastAt.getTime() - firstAt.getTime()) / (sum.count - 1)),
      lastAt: lastAt.toISOString(),
    }));
}
