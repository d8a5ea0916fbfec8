/** Effect of the commands `verify`, `close` and `claimPrimary` (docs/internals/protocol.md §3, §5, §7). */
import {
  type Digest,
  type Epoch,
  isSameVersion,
  LIMITS,
  type ManifestEntry,
  type ObjectClusterNumber,
  type ParentReference,
  type ServerName,
  type Slot,
  trimOldest,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { extendC2, passDigest } from "../../digests.ts";
import { type ClaimPrimaryCommand, type CloseCommand, type MasterChange, toMasterChange } from "../commands.ts";
import {
  type Applied,
  clusterRecord,
  isDecided,
  isInSettledEpochs,
  isInvalid,
  type MetadataState,
  NONCES_MAX,
} from "./metadata-state.ts";
import { applyShortcut } from "./shortcut.ts";

const NO_VERSION: ParentReference = { number: 0, epoch: 0, c1: ZERO_DIGEST };

/**
 * Whether a batch may be verified, given the chain heads from `headOf`. The proposer has counted the votes; these
 * conditions must hold whoever proposes (I4, I5, I7).
 */
export function isVerifiable(
  state: MetadataState,
  change: MasterChange,
  headOf: (cluster: ObjectClusterNumber) => Digest | undefined,
): boolean {
  if (isDecided(state, change) || isInvalid(state, change.digest)) return false;
  if (change.links.length === 0 || !isInSettledEpochs(state, change)) return false;
  return change.links.every(({ cluster, follows }) => follows === headOf(cluster));
}

/** Every version written continues its object's chain of verified versions (I5). */
function continuesObjects(state: MetadataState, { manifest }: MasterChange): boolean {
  const written = new Map<string, number>();
  for (const { writes } of manifest) {
    for (const { object, number, parent } of writes) {
      if (number !== (written.get(object) ?? state.heads.numberOf(object)) + 1) return false;
      if (parent && !isSameVersion(parent, state.heads.get(object) ?? NO_VERSION)) return false;
      written.set(object, number);
    }
  }
  return true;
}

/** A batch is verified as a whole or not at all. */
export function applyVerify(
  state: MetadataState,
  change: MasterChange,
  testers: readonly ServerName[],
  slot: Slot,
  applied: Applied,
): void {
  const headOf = (cluster: ObjectClusterNumber) => clusterRecord(state, cluster)?.head;
  if (!isVerifiable(state, change, headOf) || !continuesObjects(state, change)) return;
  const { digest, manifest, readOnly, logged } = change;
  for (const { requestId, attempt, replyDigest, admittedAt, writes } of manifest) {
    if (writes.length > 0 || !state.outcomes.has(requestId))
      state.outcomes.set(requestId, {
        kind: "verified",
        change: { digest, requestId, attempt },
        replyDigest,
        admittedAt,
      });
    state.newestAdmission = Math.max(state.newestAdmission, admittedAt);
  }
  state.outcomes.age(state.newestAdmission - LIMITS.idempotencyWindowMs * LIMITS.idempotencyWindowsKept);
  state.survivors.delete(digest);
  for (const { cluster } of change.links) {
    const record = clusterRecord(state, cluster);
    if (!record) continue;
    if (!readOnly) record.head = digest;
    const open = state.openEpochs.get(record.opened.epoch);
    if (open) open.verifiedAt = slot;
  }
  addVersions(state, change, testers, slot, applied);
  const { requestId, attempt, replyDigest } = manifest[0] as ManifestEntry;
  const clusters = change.links.map(({ cluster }) => cluster);
  const decision = {
    kind: "verified",
    change: { digest, requestId, attempt },
    replyDigest,
    readOnly,
    clusters,
    testers,
  } as const;
  applied.decisions.push("summary" in logged ? { ...decision, summary: logged.summary } : decision);
}

function addVersions(
  state: MetadataState,
  change: MasterChange,
  testers: readonly ServerName[],
  slot: Slot,
  applied: Applied,
): void {
  const { digest: changeDigest, executionServer } = change;
  const verdictDigest = passDigest(state.hasher, changeDigest);
  for (const { requestId, attempt, writes } of change.manifest) {
    for (const { object, number, epoch, c1 } of writes) {
      const previous = state.heads.get(object);
      const parent = previous ? { number: previous.number, epoch: previous.epoch, c1: previous.c1 } : NO_VERSION;
      const c2 = extendC2(state.hasher, previous?.c2 ?? ZERO_DIGEST, c1, verdictDigest);
      const previousSlot = previous?.slot ?? 0;
      state.heads.set(object, { number, epoch, c1, c2, slot });
      applied.versions.push({
        object,
        number,
        epoch,
        parent,
        c1,
        c2,
        requestId,
        attempt,
        executionServer,
        testers,
        changeDigest,
        previousSlot,
      });
    }
  }
}

/** A survivor may still be verified, so its request cannot be closed before it is decided. */
export function applyClose(state: MetadataState, command: CloseCommand, applied: Applied): void {
  const { requestId, home } = command;
  if (state.outcomes.has(requestId)) return;
  for (const survivor of state.survivors.values())
    if (toMasterChange(survivor).manifest.some((entry) => entry.requestId === requestId)) return;
  state.outcomes.set(requestId, { kind: "closed", admittedAt: state.newestAdmission });
  applied.decisions.push({ kind: "closed", requestId, home });
}

/**
 * Whether a server may take the lease: its own, or another server's newest one whose epoch it names (ADR 0026). Of two
 * concurrent takeovers one therefore fails, and so does a long-delayed claim.
 */
export const mayTake = (
  lease: { readonly server: ServerName; readonly epoch: Epoch } | undefined,
  { server, replaces }: Pick<ClaimPrimaryCommand, "server" | "replaces">,
): boolean => lease === undefined || lease.server === server || lease.epoch === replaces;

/** One grant per nonce, so that a repeated claim is the same claim; one grant per slot, which names the epoch. */
export function applyClaimPrimary(
  state: MetadataState,
  command: ClaimPrimaryCommand,
  slot: Slot,
  applied: Applied,
): void {
  const { component, server, nonce, pause, shortcut } = command;
  const lease = state.leases.get(component);
  if (pause && lease?.nonce === nonce && pause.version > (state.pause?.version ?? 0)) state.pause = pause;
  if (shortcut && lease?.nonce === nonce) applyShortcut(state, shortcut, slot);
  if (state.nonces.has(nonce) || lease?.epoch === slot || !mayTake(lease, command)) return;
  state.nonces.add(nonce);
  trimOldest(state.nonces, NONCES_MAX);
  state.leases.set(component, { server, epoch: slot, nonce });
  applied.decisions.push({ kind: "primary", component, server, epoch: slot, nonce });
}
