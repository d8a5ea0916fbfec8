/**
 * Finds changes that survived one settlement and were aborted by a later one. No replica keeps aborted changes, so a
 * lagging replica cannot fetch them. It skips them and their epoch instead. Otherwise it would wait forever, and so
 * would every settlement that needs its list.
 */
import type { Digest, SlotDecisions } from "@redoubt/shared";
import { eachCluster, inRanges } from "../../ranges.ts";

/** Survivors in `slot` that `later` slots abort. Their successors are aborted too. */
export function deadSurvivors(slot: SlotDecisions, later: Iterable<SlotDecisions>): Set<Digest> {
  const dead = new Set<Digest>();
  const open = slot.decisions.flatMap((decision) =>
    decision.kind === "settled" && decision.survivors.length > 0
      ? [{ clusters: decision.clusters, undecided: new Set(decision.survivors.map(({ digest }) => digest)) }]
      : [],
  );
  for (const { slot: number, decisions } of later) {
    if (open.every(({ undecided }) => undecided.size === 0)) break;
    if (number <= slot.slot) continue;
    for (const decision of decisions) {
      if (decision.kind === "verified") for (const { undecided } of open) undecided.delete(decision.change.digest);
      if (decision.kind !== "settled") continue;
      const kept = new Set(decision.survivors.map(({ digest }) => digest));
      for (const { clusters, undecided } of open) {
        if (![...eachCluster(clusters)].every((cluster) => inRanges(decision.clusters, cluster))) continue;
        for (const digest of undecided) {
          if (kept.has(digest)) continue;
          undecided.delete(digest);
          dead.add(digest);
        }
      }
    }
  }
  return dead;
}
