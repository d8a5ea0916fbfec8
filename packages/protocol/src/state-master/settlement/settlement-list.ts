/**
 * Validates one replica's list of pending changes. A correct list has one content per version and per request ID, one
 * successor per change in each object cluster, and only authentic tickets. (The masters' ticket entry is bound into
 * each replica's own, so a correct replica never holds a change whose masters' entry is wrong.) Any other list proves
 * its sender faulty: the list is dropped and the sender counts as evicted.
 */
import type { ChangeSummary, Digest, Epoch, ObjectClusterNumber } from "@redoubt/shared";
import type { Hasher } from "../../core.ts";
import { digestTicket, ticketEntry } from "../../digests.ts";
import { type MasterChange, toMasterChange } from "../commands.ts";
import { digestSummary } from "../primary/summary-shape.ts";

export type CheckedList =
  | { readonly kind: "list"; readonly changes: readonly MasterChange[] }
  | { readonly kind: "impossible"; readonly reason: string };

const impossible = (reason: string): CheckedList => ({ kind: "impossible", reason });

/**
 * `keyOf` returns the masters' key of a regulator epoch; if it is no longer kept, the entry counts as valid. `isOwn`
 * selects the clusters of which the sender is a member, since it cannot know the order in others.
 */
export function checkList(
  hasher: Hasher,
  keyOf: (regulatorEpoch: Epoch) => string | undefined,
  isOwn: (cluster: ObjectClusterNumber) => boolean,
  summaries: readonly ChangeSummary[],
): CheckedList {
  const changes = new Map<Digest, MasterChange>();
  for (const summary of summaries) {
    const digest = digestSummary(hasher, summary);
    if (digest === undefined) return impossible("malformed");
    if (summary.ticket.readOnly) continue;
    const key = keyOf(summary.ticket.regulatorEpoch);
    if (key !== undefined && ticketEntry(hasher, key, digestTicket(hasher, summary.ticket)) !== summary.mastersEntry) {
      return impossible("masters' entry");
    }
    changes.set(digest, toMasterChange(digest, summary));
  }
  return findConflict([...changes.values()], isOwn) ?? { kind: "list", changes: [...changes.values()] };
}

function findConflict(
  changes: readonly MasterChange[],
  isOwn: (cluster: ObjectClusterNumber) => boolean,
): CheckedList | undefined {
  const requestIds = new Set<string>();
  const versions = new Set<string>();
  const followed = new Set<string>();
  for (const change of changes) {
    if (requestIds.has(change.requestId)) return impossible("two contents for a request id");
    requestIds.add(change.requestId);
    const isWhollyOwn = change.links.every(({ cluster }) => isOwn(cluster));
    for (const { object, number, epoch } of isWhollyOwn ? change.writes : []) {
      const version = `${number} ${epoch} ${object}`;
      if (versions.has(version)) return impossible("two contents for a version");
      versions.add(version);
    }
    for (const { cluster, follows } of change.links) {
      if (!isOwn(cluster)) continue;
      const place = `${cluster} ${follows}`;
      if (followed.has(place)) return impossible("broken chain");
      followed.add(place);
    }
  }
  return undefined;
}
