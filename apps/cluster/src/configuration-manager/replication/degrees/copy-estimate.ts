/** Estimates the time and disk space that new replicas or masters need, from what the existing ones report. */
import {
  type DegreePlanning,
  JOIN_LIMITS,
  keepsState,
  majority,
  type ServerComponent,
  stagesOf,
} from "@redoubt/protocol";
import { formatBytes } from "@redoubt/shared";
import type { BaseParts } from "../../links/base-parts.ts";
import { historySize, typical } from "../../membership/server-tasks.ts";
import { holdsHistory } from "../../membership/history-holders.ts";
import type { DegreePlan, DiskNeed } from "./types.ts";

/** For the copy and its check together, until a transfer in this cluster has been measured. */
const COPY_BYTES_PER_SECOND = 2_500_000;
/** Heads and outcomes, from the request for a snapshot until it is installed. */
const MASTER_ROWS_PER_SECOND = 50_000;
/** From the request for a snapshot until a replica has loaded it, unless a join in this cluster has been measured. */
const JOIN_OBJECTS_PER_SECOND = 12_000;
const NEW_DATABASE_MS = 1_500;
/** The time of a smaller transfer is mostly that of the start and the admission. */
const MEASURED_BYTES_MIN = 64_000_000;
const MEASURED_OBJECTS_MIN = 50_000;
/** Disk space that a degree change must leave free. @limit Administration */
const DISK_RESERVE_BYTES = 128 * 1024 * 1024;

type EstimateParts = BaseParts<"cluster" | "registry">;

export interface CopyEstimate extends Pick<DegreePlan, "bytesToCopy" | "disks"> {
  readonly copyMs: number;
}

/** For one server. Journals are counted before compression. */
function sizesOf({ registry }: EstimateParts, component: ServerComponent): { copied: number; stored: number } {
  const history = historySize(registry.of("state-replica")) ?? 0;
  const files =
    typical(
      registry.of(component),
      ({ storedBytes = 0, snapshotBytes = 0, storeBytes = 0 }) => storedBytes + snapshotBytes + storeBytes,
    ) ?? 0;
  // A master's database describes every version, so it is taken to be as large as a replica's history.
  return { copied: history, stored: component === "state-master" ? files + history : files };
}

function bytesPerSecond({ cluster, registry }: EstimateParts, component: ServerComponent): number {
  const measured = typical(registry.of(component), ({ transferBytes = 0, transferMs = 0 }) =>
    transferBytes >= MEASURED_BYTES_MIN && transferMs > 0 ? (1_000 * transferBytes) / transferMs : undefined,
  );
  const limit = Number(cluster.settings?.transferBytesPerSecond) || Number.POSITIVE_INFINITY;
  return Math.max(1, Math.min(limit, measured ?? COPY_BYTES_PER_SECOND));
}

const joinedObjectsPerSecond = ({ registry }: EstimateParts): number =>
  typical(registry.of("state-replica"), ({ joinedObjects = 0, joinedInMs = 0 }) =>
    joinedObjects >= MEASURED_OBJECTS_MIN && joinedInMs > 0 ? (1_000 * joinedObjects) / joinedInMs : undefined,
  ) ?? JOIN_OBJECTS_PER_SECOND;

/** A master counts once it has the state and an open database, which is filled afterwards. */
function msUntilVote({ registry }: EstimateParts): number {
  const rows = typical(registry.of("state-master"), ({ objects = 0, outcomes = 0 }) => objects + outcomes) ?? 0;
  return NEW_DATABASE_MS + (1_000 * rows) / MASTER_ROWS_PER_SECOND;
}

/** Whether the masters will offer a snapshot to the new replicas of a group of this size (docs/internals/protocol.md §10). */
function joinsFromSnapshot({ registry }: EstimateParts, size: number): boolean {
  const replicas = registry.of("state-replica");
  const objects = typical(replicas, (counters) => counters.objects) ?? 0;
  const slots = typical(replicas, ({ appliedThrough = 0, horizonSlot = 0 }) => appliedThrough - horizonSlot) ?? 0;
  const witnesses = replicas.filter((view) => holdsHistory(view) && view.health?.counters.lacksHistoryThrough === 0);
  if (typical(registry.of("state-master"), ({ lacksOutcomes }) => lacksOutcomes)) return false;
  return (objects >= JOIN_LIMITS.objectsMin || slots >= JOIN_LIMITS.slotsMin) && witnesses.length >= majority(size);
}

/** A later stage finds too few replicas with history, and replays it. */
function msUntilAdmitted(parts: EstimateParts, sizes: readonly number[], historyBytes: number): number {
  const objects = typical(parts.registry.of("state-replica"), (counters) => counters.objects) ?? 0;
  const secondsFor = (size: number): number =>
    joinsFromSnapshot(parts, size)
      ? objects / joinedObjectsPerSecond(parts)
      : historyBytes / bytesPerSecond(parts, "state-replica");
  return 1_000 * sizes.reduce((sum, size) => sum + secondsFor(size), 0);
}

/** The nodes of the first host share a data folder. */
function disksOf({ cluster, registry }: EstimateParts, targets: readonly string[], bytesEach: number): DiskNeed[] {
  const local = targets.filter((node) => cluster.nodes.some(({ name }) => name === node));
  const joined = targets.filter((node) => !local.includes(node));
  return [local, ...joined.map((node) => [node])]
    .filter((nodes) => nodes.length > 0)
    .map((nodes) => {
      const free = nodes.flatMap((node) => registry.node(node)?.disk?.freeBytes ?? []);
      return { nodes, neededBytes: nodes.length * bytesEach, freeBytes: free.length > 0 ? Math.min(...free) : null };
    });
}

/** Adds the estimate, and a blocker for each disk that is too small. */
export function withCopyEstimate(
  parts: EstimateParts,
  component: ServerComponent,
  planning: DegreePlanning,
): DegreePlanning & CopyEstimate {
  const targets = planning.steps.filter(({ action }) => action === "start").map(({ node }) => node);
  if (!keepsState(component) || targets.length === 0) return { ...planning, bytesToCopy: 0, copyMs: 0, disks: [] };
  const { copied, stored } = sizesOf(parts, component);
  // Until a replica has its history, it also has the snapshot and a second store, each about as large as the first.
  const isJoin = component === "state-replica" && joinsFromSnapshot(parts, planning.from.wanted + 2);
  const storeBytes = isJoin ? (typical(parts.registry.of(component), (counters) => counters.storeBytes) ?? 0) : 0;
  const disks = disksOf(parts, targets, stored + 2 * storeBytes);
  const blockers = disks.flatMap(({ nodes, neededBytes, freeBytes }) => {
    if (freeBytes === null || freeBytes >= neededBytes + DISK_RESERVE_BYTES) return [];
    return {
      sentence: `The disk of ${nodes.join(", ")} is too small: the change needs about ${formatBytes(neededBytes)} and must leave ${formatBytes(DISK_RESERVE_BYTES)}, but ${formatBytes(freeBytes)} are free.`,
      remedy: "Free some space, enlarge the disk, or limit the history with redoubt history retention set.",
    };
  });
  // The servers of one stage copy at the same time.
  const stages = stagesOf(component, planning.from.wanted, planning.to.wanted);
  return {
    ...planning,
    blockers: [...planning.blockers, ...blockers],
    bytesToCopy: targets.length * copied,
    copyMs: Math.round(
      component === "state-master" ? stages.length * msUntilVote(parts) : msUntilAdmitted(parts, stages, copied),
    ),
    disks,
  };
}
