/** The Prometheus metrics of the whole cluster. The manager serves them all, because a server that is down cannot be scraped. */
import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { feedSeverities } from "@redoubt/shared";
import { type LabelledValue, Metrics } from "../../../adapters/metrics/index.ts";
import type { RegulatorLink } from "../../links/regulator-link.ts";
import { isLive, isReady, type NodeView, type ServerView } from "../../membership/views.ts";
import type { Degrees } from "../../replication/degrees/degrees.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import { addRequestMetrics, type RequestMetricsParts } from "./request-metrics.ts";
import { addResourceMetrics, type ResourceMetricsParts } from "./resource-metrics.ts";
import { addTracingMetrics } from "./tracing-metrics.ts";

export interface MetricsParts extends RequestMetricsParts, ResourceMetricsParts {
  readonly regulator: Pick<RegulatorLink, "name" | "lagOf">;
  readonly registry: { readonly nodes: readonly NodeView[]; readonly servers: readonly ServerView[] };
  readonly degrees: Pick<Degrees, "all">;
  readonly database: Pick<ManagerDatabase, "answering">;
}

const INCIDENTS_MAX = 500;
const DATABASE_TIMEOUT_MS = 1_000;
const PAGE_BYTES = 4_096;
/** Linux counts CPU time for /proc in hundredths of a second, whatever its clock does. */
const TICKS_PER_SECOND = 100;

export function clusterMetrics(parts: MetricsParts): Metrics {
  const metrics = new Metrics();
  addFleet(metrics, parts);
  addRequestMetrics(metrics, parts);
  addResourceMetrics(metrics, parts);
  addTracingMetrics(metrics, parts.registry);
  const incidents = { name: "redoubt_open_incidents", help: "Open incidents", labelNames: ["severity"] };
  metrics.gauge(incidents, openIncidents(parts));
  return metrics;
}

function addFleet(metrics: Metrics, { registry, degrees, regulator }: MetricsParts): void {
  const node = { labelNames: ["node"] };
  metrics.gauge({ ...node, name: "redoubt_node_up", help: "1 if the node's agent reports" }, () =>
    registry.nodes.map(({ name, state }) => ({ labels: { node: name }, value: Number(state === "up") })),
  );
  metrics.gauge({ ...node, name: "redoubt_node_memory_free_bytes", help: "Free memory of the node" }, () =>
    registry.nodes.flatMap(({ name, host }) => (host ? [{ labels: { node: name }, value: host.memoryFreeBytes }] : [])),
  );
  const server = { labelNames: ["server", "component", "node"] };
  const ofServers = (read: (view: ServerView) => number | undefined) => () =>
    registry.servers.flatMap((view): LabelledValue[] => {
      const value = read(view);
      if (value === undefined) return [];
      return [{ labels: { server: view.server, component: view.component, node: view.node }, value }];
    });
  metrics.gauge(
    { ...server, name: "redoubt_server_up", help: "1 if the server runs and can write its journal" },
    ofServers((view) => Number(isLive(view))),
  );
  metrics.gauge(
    { ...server, name: "redoubt_server_ready", help: "1 if the server is up and could take over from another" },
    ofServers((view) => Number(isReady(view))),
  );
  metrics.counter(
    { ...server, name: "redoubt_server_cpu_seconds_total", help: "CPU time of the server's process" },
    ofServers((view) => processUse(view)?.cpuSeconds),
  );
  metrics.gauge(
    { ...server, name: "redoubt_server_resident_memory_bytes", help: "Resident memory of the server's process" },
    ofServers((view) => processUse(view)?.memoryBytes),
  );
  metrics.gauge(
    { ...server, name: "redoubt_server_anonymous_memory_bytes", help: "Resident memory without mapped files" },
    ofServers((view) => processUse(view)?.anonymousBytes),
  );
  metrics.gauge(
    { ...server, name: "redoubt_backup_lag_records", help: "Records of the regulator's logs that its standby lacks" },
    ofServers((view) => (view.component === "traffic-regulator" ? regulator.lagOf(view.server) : undefined)),
  );
  const component = { labelNames: ["component"] };
  const ofDegrees = (read: (status: ReturnType<Degrees["statusOf"]>) => number) => () =>
    Object.entries(degrees.all()).map(([name, status]) => ({ labels: { component: name }, value: read(status) }));
  metrics.gauge(
    { ...component, name: "redoubt_servers_wanted", help: "Configured number of servers" },
    ofDegrees(({ wanted }) => wanted),
  );
  metrics.gauge(
    { ...component, name: "redoubt_faults_tolerated", help: "Further faults that the component survives now" },
    ofDegrees(({ faultsToleratedNow }) => faultsToleratedNow),
  );
}

/** No series while the database is unavailable: the rest of the page must not wait for it. */
function openIncidents({ database }: MetricsParts): () => Promise<readonly LabelledValue[]> {
  let reading: Promise<readonly LabelledValue[]> | undefined;
  const read = async (): Promise<readonly LabelledValue[]> => {
    const open = await database.answering((store) => store.incidents.list({ limit: INCIDENTS_MAX, openOnly: true }));
    const count = (severity: string): number => open.filter((incident) => incident.severity === severity).length;
    return feedSeverities.map((severity) => ({ labels: { severity }, value: count(severity) }));
  };
  return () => {
    // A query that hangs is shared by later scrapes, so that they do not pile up.
    reading ??= read()
      .catch(() => [])
      .finally(() => {
        reading = undefined;
      });
    return Promise.race([reading, setTimeout(DATABASE_TIMEOUT_MS, [], { ref: false })]);
  };
}

/** Undefined if the process has exited or the system has no /proc. */
function processUse({
  health,
  report,
}: ServerView): Record<"cpuSeconds" | "memoryBytes" | "anonymousBytes", number> | undefined {
  // A server in a PID namespace does not know its pid on the host, but its agent does.
  const pid = report?.separation ? report.pid : health?.pid;
  if (!pid) return undefined;
  try {
    const text = readFileSync(`/proc/${pid}/stat`, "utf8");
    // Field 3 follows the name, which is in brackets and may hold anything.
    const fields = text
      .slice(text.lastIndexOf(")") + 2)
      .split(" ")
      .map(Number);
    const [user = 0, system = 0] = [fields[11], fields[12]];
    const [, pages = 0, mapped = 0] = readFileSync(`/proc/${pid}/statm`, "utf8").split(" ").map(Number);
    return {
      cpuSeconds: (user + system) / TICKS_PER_SECOND,
      memoryBytes: pages * PAGE_BYTES,
      anonymousBytes: (pages - mapped) * PAGE_BYTES,
    };
  } catch {
    return undefined;
  }
}
