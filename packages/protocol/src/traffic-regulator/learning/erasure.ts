/** Drops every input and reply that the regulator has kept from before the retention horizon. */
import type { LearningContext } from "./state.ts";

/** Also called when the journal is replayed. Blocks, signatures and pending or held requests stay. */
export function eraseBefore({ logs, learning }: Pick<LearningContext, "logs" | "learning">, before: number): void {
  logs.eraseBefore(before);
  learning.sample.eraseBefore(before);
  for (const { requestId, queuedAt, state } of learning.reports.values())
    if (queuedAt < before && (state === "done" || state === "skipped")) learning.reports.delete(requestId);
}
