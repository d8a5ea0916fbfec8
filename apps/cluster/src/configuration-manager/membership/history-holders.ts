/**
 * Which replicas and masters hold all of the history. A new one counts long before it does (ADR 0010, ADR 0011), so counting
 * members is not enough.
 */
import type { ServerView } from "./views.ts";

export type HolderView = Pick<ServerView, "server" | "state"> & {
  readonly health: Pick<NonNullable<ServerView["health"]>, "role" | "counters"> | undefined;
};

/** A master that lacks the state or the history, and copies it from the others. */
export const isRebuilding = ({ health }: Pick<HolderView, "health">): boolean => health?.counters.rebuilding === 1;

/** Why a server cannot supply the history, as the rest of a sentence about it. */
export function historyGapOf(view: HolderView): string | undefined {
  const { role, counters: { databaseUp, databaseAnswers, lacksHistoryThrough = 0 } = {} } = view.health ?? {};
  if (view.state === "down") return "is down";
  if (isRebuilding(view)) return "is still filling its database";
  if (databaseUp === 0 || databaseAnswers === 0) return "has no working database";
  return lacksHistoryThrough > 0 || role === "learner" ? "is still fetching it" : undefined;
}

export const holdsHistory = (view: HolderView): boolean =>
  (view.state === "up" || view.state === "suspect") && view.health !== undefined && historyGapOf(view) === undefined;
