/**
 * Recommends how many faults a component should tolerate: as many as have failed together before, and at least one.
 * Pure.
 *
 * It takes hourly failure counts, finds the most servers that failed within an hour of each other, and returns the
 * recommendation with its reason.
 */
import type { Component, ServerName } from "@redoubt/shared";

/** The failures of one server or node agent with one cause in one clock hour. Times are milliseconds since 1970. */
export interface CountedFailures {
  readonly subject: ServerName;
  readonly component: Component;
  readonly node: string;
  readonly cause: string;
  readonly count: number;
  readonly firstAt: number;
  readonly lastAt: number;
}

/**
 * The cause recorded for discarded servers. It is displayed but does not affect the advice: a clean process takes over
 * at once, and an attacker who can get servers discarded must not be able to scale the cluster up.
 */
export const DISCARDED = "discarded";

export interface FailureAdvice {
  readonly faults: number;
  /** Those that failed within an hour of each other; the newest such hour counts. */
  readonly together: readonly ServerName[];
  /** The last of these failures; undefined where nothing failed. */
  readonly at: number | undefined;
  /** The reason, as one sentence. */
  readonly sentence: string;
}

const TOGETHER_MS = 60 * 60_000;

/** `faultsMax` is the highest possible recommendation. `dayOf` formats a time as a day for display. */
export function adviseDegree(
  failures: readonly CountedFailures[],
  faultsMax: number,
  dayOf: (at: number) => string,
): FailureAdvice {
  const { together, at } = mostTogether(failures.filter(({ cause }) => cause !== DISCARDED));
  const faults = Math.min(Math.max(1, together.length), faultsMax);
  const tolerate = `tolerate ${faults}${together.length > faults ? ", the most that is possible" : ""}`;
  return {
    faults,
    together,
    at,
    sentence: `${reasonOf(together, at === undefined ? undefined : dayOf(at))}: ${tolerate}.`,
  };
}

function reasonOf(together: readonly ServerName[], day: string | undefined): string {
  if (day === undefined) return "No failures so far";
  if (together.length === 1) return `${together[0]} failed on ${day}, with no second failure within an hour`;
  return `${together.slice(0, -1).join(", ")} and ${together.at(-1)} failed within an hour on ${day}`;
}

function mostTogether(failures: readonly CountedFailures[]): Pick<FailureAdvice, "together" | "at"> {
  const moments = failures
    .flatMap(({ subject, firstAt, lastAt }) => [
      { subject, at: firstAt },
      { subject, at: lastAt },
    ])
    .sort((left, right) => left.at - right.at);
  /** Failures within the hour before the current one, by server. */
  const within = new Map<ServerName, number>();
  let most: Pick<FailureAdvice, "together" | "at"> = { together: [], at: undefined };
  let oldest = 0;
  for (const { subject, at } of moments) {
    within.set(subject, (within.get(subject) ?? 0) + 1);
    for (let first = moments[oldest]; first && at - first.at > TOGETHER_MS; first = moments[++oldest]) {
      const left = (within.get(first.subject) ?? 0) - 1;
      if (left > 0) within.set(first.subject, left);
      else within.delete(first.subject);
    }
    if (within.size >= most.together.length) most = { together: [...within.keys()].sort(), at };
  }
  return most;
}
