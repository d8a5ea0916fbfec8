/** Metrics for the overall health state, disks, certificates, databases and detectors. */
import type { Metrics } from "../../../adapters/metrics/index.ts";
import type { DetectorStatus } from "../../incidents/detectors/types.ts";
import type { CertificateStatus, DiskStatus } from "../resources/types.ts";
import type { ClusterHealth } from "./types.ts";

export interface ResourceMetricsParts {
  readonly monitoring: { readonly health: ClusterHealth };
  readonly detectors: { readonly reported: readonly DetectorStatus[] };
  readonly rejuvenation: { readonly blocked: readonly unknown[] };
}

type Series<Item> = readonly (readonly [name: string, help: string, read: (item: Item) => number | boolean])[];

const DISKS: Series<DiskStatus> = [
  ["redoubt_disk_size_bytes", "Size of a file system that holds cluster data", (disk) => disk.sizeBytes],
  ["redoubt_disk_free_bytes", "Space available to unprivileged users", (disk) => disk.freeBytes],
  ["redoubt_disk_inodes", "Inodes of the file system; 0 if their number is not fixed", (disk) => disk.inodes],
  ["redoubt_disk_free_inodes", "Free inodes of the file system", (disk) => disk.freeInodes],
  ["redoubt_disk_low", "1 if space or inodes are running out", (disk) => disk.state === "low"],
  ["redoubt_disk_writable", "1 if the file system accepts writes", (disk) => disk.state !== "unwritable"],
];

const CERTIFICATES: Series<CertificateStatus> = [
  [
    "redoubt_certificate_expiry_timestamp_seconds",
    "When the TLS certificate in use expires",
    ({ expiresAt }) => Date.parse(expiresAt) / 1_000,
  ],
  ["redoubt_certificate_expiring", "1 if the certificate is due for renewal", ({ state }) => state === "expiring"],
  ["redoubt_certificate_valid", "1 within the validity period", ({ state }) => state === "ok" || state === "expiring"],
];

const DETECTORS: Series<DetectorStatus> = [
  ["redoubt_detector_readable", "1 if the detector's file can be read", ({ problem }) => problem === null],
  ["redoubt_detector_lines_total", "Lines read from the detector's file", ({ lines }) => lines],
  ["redoubt_detector_unparsed_lines_total", "Lines that were not understood", ({ unreadable }) => unreadable],
  ["redoubt_detector_skipped_bytes_total", "Bytes skipped because too much was written", (feed) => feed.skippedBytes],
];

export function addResourceMetrics(metrics: Metrics, parts: ResourceMetricsParts): void {
  const { monitoring, detectors, rejuvenation } = parts;
  function add<Item>(series: Series<Item>, items: () => readonly Item[], labelsOf: Record<string, keyof Item>): void {
    for (const [name, help, read] of series)
      metrics[name.endsWith("_total") ? "counter" : "gauge"]({ name, help, labelNames: Object.keys(labelsOf) }, () =>
        items().map((item) => ({
          labels: Object.fromEntries(Object.entries(labelsOf).map(([label, field]) => [label, String(item[field])])),
          value: Number(read(item)),
        })),
      );
  }
  metrics.gauge(
    {
      name: "redoubt_health_state",
      help: "1 for the state that redoubt status --check reports",
      labelNames: ["state"],
    },
    () => {
      const current = monitoring.health.state;
      return ["ok", "degraded", "outage"].map((state) => ({ labels: { state }, value: Number(state === current) }));
    },
  );
  add(DISKS, () => monitoring.health.disks, { path: "path" });
  add(CERTIFICATES, () => monitoring.health.certificates, { certificate: "name" });
  add(
    [
      [
        "redoubt_certificate_files_usable",
        "1 if the certificate and key files can be used",
        (each) => !each.filesProblem,
      ],
    ],
    () => monitoring.health.certificates.filter(({ name }) => name === "clients"),
    { certificate: "name" },
  );
  add(
    [["redoubt_database_up", "1 if the database answers and is not read-only", ({ problem }) => problem === null]],
    () => monitoring.health.databases,
    { database: "name" },
  );
  add(DETECTORS, () => detectors.reported, { node: "node", detector: "detector", file: "file" });
  metrics.gauge(
    {
      name: "redoubt_rejuvenation_blocked",
      help: "Processes that are not restarted because a new one might not start",
    },
    () => rejuvenation.blocked.length,
  );
}
