/** Estimates the time and disk space that new replicas or masters need, from what the existing ones report. */
import { type DegreePlanning, keepsState, type ServerComponent, stagesOf } from "@redoubt/protocol";
import { formatBytes } from "@redoubt/shared";
import type { BaseParts } from "../../links/base-parts.ts";
import { replicaBytes, typical } from "../../membership/server-tasks.ts";
import type { DegreePlan, DiskNeed } from "./types.ts";

/** For the copy and its check together, until a transfer in this cluster has been measured. */
const COPY_BYTES_PER_SECOND = 2_500_000;
/** The time of a smaller transfer is mostly that of the start and the admission. */
const MEASURED_BYTES_MIN = 64_000_000;
/** Disk space that a degree change must leave free. @limit Administration */
const DISK_RESERVE_BYTES = 128 * 1024 * 1024;

type EstimateParts = BaseParts<"cluster" | "registry">;

export interface CopyEstimate extends Pick<DegreePlan, "bytesToCopy" | "disks"> {
  readonly copyMs: number;
}

/** For one server. Journals are counted before compression. */
function sizesOf({ registry }: EstimateParts, component: ServerComponent): { copied: number; stored: number } {
  const history = typical(registry.of("state-replica"), replicaBytes) ?? 0;
  const files =
    typical(
      registry.of(component),
      ({ storedBytes = 0, snapshotBytes = 0, storeBytes = 0 }) => storedBytes + snapshotBytes + storeBytes,
    ) ?? 0;
  // A master's database describes every version, so it is taken to be as large as a replica's history.
  return { copied: history, stored: component === "state-master" ? files + history : files };
}

function bytesPerSecond({ cluster, registry }: EstimateParts, component: ServerComponent): number {
  if (component !== "state-replica") return COPY_BYTES_PER_SECOND;
  const measured = typical(registry.of(component), ({ transferBytes = 0, transferMs = 0 }) =>
    transferBytes >= MEASURED_BYTES_MIN && transferMs > 0 ? (1_000 * transferBytes) / transferMs : undefined,
  );
  const limit = Number(cluster.settings?.transferBytesPerSecond) || Number.POSITIVE_INFINITY;
  return Math.max(1, Math.min(limit, measured ?? COPY_BYTES_PER_SECOND));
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
  const disks = disksOf(parts, targets, stored);
  const blockers = disks.flatMap(({ nodes, neededBytes, freeBytes }) => {
    if (freeBytes === null || freeBytes >= neededBytes + DISK_RESERVE_BYTES) return [];
    return {
      sentence: `The disk of ${nodes.join(", ")} is too small: the change needs about ${formatBytes(neededBytes)} and must leave ${formatBytes(DISK_RESERVE_BYTES)}, but ${formatBytes(freeBytes)} are free.`,
      remedy: "Free some space, enlarge the disk, or limit the history with redoubt history retention set.",
    };
  });
  // The servers of one stage copy at the same time.
  const stages = stagesOf(component, planning.from.wanted, planning.to.wanted).length;
  return {
    ...planning,
    blockers: [...planning.blockers, ...blockers],
    bytesToCopy: targets.length * copied,
    copyMs: Math.round((1_000 * stages * copied) / bytesPerSecond(parts, component)),
    disks,
  };
}
