/** The Prometheus series about retention and the growth of disks. */
import type { Metrics } from "../../../adapters/metrics/index.ts";
import { isOn } from "./policy.ts";
import type { Retention } from "./retention.ts";
import type { DiskGrowth, ReplicaRetention, RetentionOverview } from "./types.ts";

type Series<Item> = readonly (readonly [name: string, help: string, read: (item: Item) => number | boolean | null])[];

const CLUSTER: Series<RetentionOverview> = [
  ["redoubt_retention_enabled", "1 if history has an age or size limit", ({ policy }) => isOn(policy)],
  [
    "redoubt_retention_horizon_timestamp_seconds",
    "History before this time has been dropped; 0 if none has",
    ({ horizon }) => (horizon === null ? 0 : Date.parse(horizon.at) / 1_000),
  ],
  ["redoubt_retention_held", "1 while history is kept beyond its limit", ({ hold }) => hold !== null],
];

const REPLICAS: Series<ReplicaRetention> = [
  ["redoubt_history_bytes", "Uncompressed size of a replica's history since the horizon", (each) => each.historyBytes],
  ["redoubt_snapshot_bytes", "Size of a replica's snapshot", (each) => each.snapshotBytes],
  ["redoubt_unarchived_segments", "Dropped segments that wait to be archived", (each) => each.unarchivedSegments],
  ["redoubt_retention_failed", "1 if a snapshot or the archiving fails", ({ problem }) => problem !== null],
];

const DISKS: Series<DiskGrowth> = [
  ["redoubt_disk_growth_bytes_per_day", "Growth of the file system of a data folder", (disk) => disk.bytesPerDay],
  [
    "redoubt_disk_days_until_full",
    "Days until that file system is full at this growth; +Inf if its use does not grow",
    ({ bytesPerDay, daysUntilFull }) => (bytesPerDay !== null && bytesPerDay <= 0 ? Infinity : daysUntilFull),
  ],
];

export function addRetentionMetrics(metrics: Metrics, retention: Pick<Retention, "show">): void {
  function add<Item>(series: Series<Item>, label: string | null, items: (of: RetentionOverview) => [string, Item][]) {
    for (const [name, help, read] of series)
      metrics.gauge({ name, help, labelNames: label === null ? [] : [label] }, () =>
        items(retention.show()).flatMap(([key, item]) => {
          const value = read(item);
          return value === null ? [] : [{ labels: label === null ? {} : { [label]: key }, value: Number(value) }];
        }),
      );
  }
  add(CLUSTER, null, (overview) => [["", overview]]);
  add(REPLICAS, "server", ({ replicas }) => replicas.map((each) => [each.server, each]));
  add(DISKS, "node", ({ disks }) => disks.map((disk) => [disk.nodes[0] ?? "", disk]));
}
