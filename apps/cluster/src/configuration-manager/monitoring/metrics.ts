/**
 * What Prometheus is shown of the whole cluster: nodes and servers as the manager sees them, the regulator's counters, open
 * incidents. One page for all servers, because who is gone cannot be asked.
 */
import { readFileSync } from "node:fs";
import { type LabelledValue, Metrics } from "../../adapters/metrics/index.ts";
import type { Degrees } from "../degrees/degrees.ts";
import type { NodeView, ServerView } from "../health/registry.ts";
import type { TrafficView } from "../health/traffic.ts";
import type { RegulatorLink } from "../links/regulator-link.ts";
import type { ManagerDatabase } from "../storage/database.ts";

export interface MetricsParts {
  readonly regulator: Pick<RegulatorLink, "lagOf">;
  readonly registry: { readonly nodes: readonly NodeView[]; readonly servers: readonly ServerView[] };
  readonly traffic: Pick<TrafficView, "logs" | "latest" | "current">;
  readonly degrees: Pick<Degrees, "all">;
  readonly database: Pick<ManagerDatabase, "answering">;
}

const INCIDENTS_MAX = 500;
const PAGE_BYTES = 4_096;
/** Linux counts CPU time for /proc in hundredths of a second, whatever its clock does. */
const TICKS_PER_SECOND = 100;

export function clusterMetrics(parts: MetricsParts): Metrics {
  const metrics = new Metrics();
  addFleet(metrics, parts);
  addRequests(metrics, parts.traffic);
  const incidents = { name: "redoubt_open_incidents", help: "Incidents that are not over", labelNames: ["severity"] };
  metrics.gauge(incidents, () => openIncidents(parts.database));
  return metrics;
}

function addFleet(metrics: Metrics, { registry, degrees, regulator }: MetricsParts): void {
  const node = { labelNames: ["node"] };
  metrics.gauge({ ...node, name: "redoubt_node_up", help: "1: the node's agent reports" }, () =>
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
    { ...server, name: "redoubt_server_up", help: "1: the server does its work" },
    ofServers(({ state }) => Number(state === "up")),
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
    { ...server, name: "redoubt_backup_lag_records", help: "Records of the regulator's logs that its backup lacks" },
    ofServers((view) => (view.component === "traffic-regulator" ? regulator.lagOf(view.server) : undefined)),
  );
  const component = { labelNames: ["component"] };
  const ofDegrees = (read: (status: ReturnType<Degrees["statusOf"]>) => number) => () =>
    Object.entries(degrees.all()).map(([name, status]) => ({ labels: { component: name }, value: read(status) }));
  metrics.gauge(
    { ...component, name: "redoubt_servers_wanted", help: "Servers there shall be" },
    ofDegrees(({ wanted }) => wanted),
  );
  metrics.gauge(
    { ...component, name: "redoubt_faults_tolerated", help: "Further faults that the component survives now" },
    ofDegrees(({ faultsToleratedNow }) => faultsToleratedNow),
  );
}

/** Counters of the regulator by what their names begin with. */
const REQUESTS: readonly { readonly name: string; readonly help: string; readonly of: RegExp }[] = [
  {
    name: "redoubt_requests_total",
    help: "Requests by what became of them",
    of: /^(admitted|released|replayed|held|withheld|outcome-unknown)$/,
  },
  { name: "redoubt_refused_requests_total", help: "Requests refused at the door, by reason", of: /^rejected\.(.+)$/ },
  { name: "redoubt_quarantined_requests_total", help: "Requests quarantined, by reason", of: /^quarantined\.(.+)$/ },
];

function addRequests(metrics: Metrics, traffic: MetricsParts["traffic"]): void {
  for (const { name, help, of } of REQUESTS) {
    const label = name === "redoubt_requests_total" ? "outcome" : "reason";
    metrics.counter({ name, help, labelNames: [label] }, () =>
      Object.entries(traffic.latest).flatMap(([counter, value]) => {
        const found = of.exec(counter)?.[1];
        return found === undefined ? [] : [{ labels: { [label]: found }, value }];
      }),
    );
  }
  const latency = { name: "redoubt_request_latency_seconds", help: "From arrival to reply, of the last second" };
  metrics.gauge({ ...latency, labelNames: ["percentile"] }, () => {
    const { latencyMs } = traffic.current;
    if (!latencyMs) return [];
    return [
      { labels: { percentile: "50" }, value: latencyMs.p50 / 1_000 },
      { labels: { percentile: "99" }, value: latencyMs.p99 / 1_000 },
    ];
  });
  const logs = { name: "redoubt_log_requests", help: "Requests in L1 (quarantined), L2 (answered) and L3 (pending)" };
  metrics.gauge({ ...logs, labelNames: ["log"] }, () =>
    Object.entries(traffic.logs).map(([log, value]) => ({ labels: { log }, value })),
  );
}

/** Nothing while the database is away: the page is shown all the same. */
async function openIncidents(database: MetricsParts["database"]): Promise<readonly LabelledValue[]> {
  try {
    const open = await database.answering((store) => store.incidents.list({ limit: INCIDENTS_MAX, openOnly: true }));
    const counts = new Map<string, number>();
    for (const { severity } of open) counts.set(severity, (counts.get(severity) ?? 0) + 1);
    return [...counts].map(([severity, value]) => ({ labels: { severity }, value }));
  } catch {
    return [];
  }
}

/** Undefined where the process is gone, or the system has no /proc. */
function processUse({ health }: ServerView): { cpuSeconds: number; memoryBytes: number } | undefined {
  if (!health) return undefined;
  try {
    const text = readFileSync(`/proc/${health.pid}/stat`, "utf8");
    // Field 3 follows the name, which is in brackets and may hold anything.
    const fields = text
      .slice(text.lastIndexOf(")") + 2)
      .split(" ")
      .map(Number);
    const [user = 0, system = 0, pages = 0] = [fields[11], fields[12], fields[21]];
    return { cpuSeconds: (user + system) / TICKS_PER_SECOND, memoryBytes: pages * PAGE_BYTES };
  } catch {
    return undefined;
  }
}
