/**
 * Validates one replica's list of pending batches. A correct list has one content per version and per request ID, and one
 * successor per batch in each chain. Any other list proves its sender faulty: the list is dropped and the sender counts as
 * evicted.
 */
import { copyOf, type Digest, type ObjectClusterNumber } from "@redoubt/shared";
import type { Hasher } from "../../core.ts";
import { type MasterChange, openChange } from "../commands.ts";

export type CheckedList =
  | { readonly kind: "list"; readonly changes: readonly MasterChange[] }
  | { readonly kind: "impossible"; readonly reason: string };

const impossible = (reason: string): CheckedList => ({ kind: "impossible", reason });

/** `isOwn` selects the clusters of which the sender is a member, since it cannot know the order in others. */
export function checkList(
  hasher: Hasher,
  isOwn: (cluster: ObjectClusterNumber) => boolean,
  summaries: readonly Uint8Array[],
): CheckedList {
  const changes = new Map<Digest, MasterChange>();
  for (const summary of summaries) {
    const change = openChange(hasher, copyOf(summary));
    if (!change) return impossible("malformed");
    changes.set(change.digest, change);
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
    for (const { requestId } of change.manifest) {
      if (requestIds.has(requestId)) return impossible("two contents for a request id");
      requestIds.add(requestId);
    }
    const isWhollyOwn = change.links.every(({ cluster }) => isOwn(cluster));
    for (const { object, number, epoch } of isWhollyOwn ? change.manifest.flatMap(({ writes }) => writes) : []) {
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
