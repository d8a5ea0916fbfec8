/**
 * Finds older versions of an object by walking back from its newest one, following the request IDs in
 * `BatchPlace.parents`. Where the journal ends, the snapshot has one more.
 */
import { isErased, type StoredVersion, type VersionReference, ZERO_DIGEST } from "@redoubt/shared";
import type { Needs, Newest, ObjectVersion } from "./object-store.ts";
import type { ReplicaStore } from "./store.ts";
import { type ChangeEntry, versionOf } from "./stored-batch.ts";

/**
 * Maximum versions to walk back. Many requests may rewrite an object while the worker of a shadow run or a pinned read
 * starts. No honest server asks for older ones.
 */
const WALK_MAX = 512;

const isVersion = (stored: StoredVersion, reference: VersionReference): boolean =>
  stored.object === reference.object &&
  stored.number === reference.number &&
  stored.epoch === reference.epoch &&
  stored.c1 === reference.c1 &&
  !isErased(stored.bytes);

/**
 * The version with exactly this identity and C1, whatever its status. `version` is undefined if it is not stored here,
 * is erased or is too old. The result is undefined if records must be loaded first.
 */
export function findVersion(store: ReplicaStore, reference: VersionReference, needs: Needs): Newest {
  const { object, number } = reference;
  if (number < 1) return { version: undefined };
  const known =
    store.objects.pendingOf(object).find((stored) => stored.number === number) ?? store.objects.replaced(reference.c1);
  if (known) return { version: isVersion(known, reference) ? known : undefined };
  let version = store.objects.verifiedHead(object)?.stored;
  for (let step = 0; version && version.number > number; step++) {
    if (step === WALK_MAX) return { version: undefined };
    const entry = store.byRequest(version.requestId, needs);
    const before: Newest = entry && versionBefore(store, entry, object, needs);
    const older: Newest = before ?? (needs.size > 0 ? undefined : store.atHorizon(object, needs));
    if (!older) return undefined;
    version = older.version && older.version.number < version.number ? older.version : undefined;
  }
  return { version: version && isVersion(version, reference) ? version : undefined };
}

/** The version of this object that the change continues. */
export function versionBefore(store: ReplicaStore, entry: ChangeEntry, object: string, needs: Needs): Newest {
  const index = entry.record.writes.findIndex((write) => write.object === object);
  const parent = index < 0 ? undefined : entry.batch.place?.parents[entry.firstWrite + index];
  if (!parent) return { version: undefined };
  const writer = store.byRequest(parent, needs);
  if (!writer) return undefined;
  return { version: versionOf(writer, object) };
}

/** Bytes of a version named by a change; null: it names "absent". `bytes: undefined`: not stored here. */
export function bytesOfVersion(
  store: ReplicaStore,
  reference: VersionReference,
  needs: Needs,
): { readonly bytes: string | null | undefined } | undefined {
  if (reference.number === 0) return { bytes: reference.c1 === ZERO_DIGEST ? null : undefined };
  const found = findVersion(store, reference, needs);
  return found && { bytes: found.version?.bytes };
}

/** Versions in the chain, oldest first, as far back as they are in memory; then undecided ones. */
export function versionsInMemory(store: ReplicaStore, object: string): ObjectVersion[] {
  const chain: ObjectVersion[] = [];
  const needs: Needs = new Set();
  let version = store.objects.verifiedHead(object)?.stored;
  while (version) {
    const entry = store.byRequest(version.requestId, needs);
    if (!entry) break;
    const { executionServer } = entry.record.ticket.body;
    chain.push({ stored: version, change: entry.batch.digest, executionServer, status: "verified" });
    version = versionBefore(store, entry, object, needs)?.version;
  }
  return [...chain.reverse(), ...store.objects.undecidedOf(object)];
}
