import { afterEach, expect, test } from "vitest";
import { clusterMetrics, type MetricsParts } from "./metrics.ts";
import { serveMetrics } from "./metrics-server.ts";

const ends: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0)) await end();
});

const server = (name: string, state: string, pid: number) => ({
  server: name,
  component: "state-replica",
  node: "node-1",
  state,
  health: { pid },
});

const parts = (incidents: () => Promise<readonly { severity: string }[]>): MetricsParts =>
  ({
    registry: {
      nodes: [{ name: "node-1", state: "up", host: { memoryFreeBytes: 5_000 } }],
      servers: [server("state-replica-1", "up", process.pid), server("state-replica-2", "down", -1)],
    },
    traffic: {
      latest: { released: 7, "rejected.signature": 2, "quarantined.acceptance": 1, "edge.client.traffic-regulator": 9 },
      logs: { L1: 1, L2: 7, L3: 0 },
      current: { latencyMs: { p50: 5, p99: 20 } },
    },
    degrees: { all: () => ({ "state-replica": { wanted: 3, faultsToleratedNow: 1 } }) },
    database: { answering: incidents },
  }) as unknown as MetricsParts;

async function page(of: MetricsParts): Promise<string> {
  const served = await serveMetrics(clusterMetrics(of), 0);
  ends.push(served.close);
  const response = await fetch(served.url);
  expect(response.status).toBe(200);
  return response.text();
}

test("one page tells of nodes, servers, requests and incidents", async () => {
  const text = await page(parts(async () => [{ severity: "high" }, { severity: "low" }, { severity: "high" }]));
  for (const line of [
    'redoubt_node_up{node="node-1"} 1',
    'redoubt_server_up{server="state-replica-1",component="state-replica",node="node-1"} 1',
    'redoubt_server_up{server="state-replica-2",component="state-replica",node="node-1"} 0',
    'redoubt_requests_total{outcome="released"} 7',
    'redoubt_refused_requests_total{reason="signature"} 2',
    'redoubt_quarantined_requests_total{reason="acceptance"} 1',
    'redoubt_request_latency_seconds{percentile="99"} 0.02',
    'redoubt_log_requests{log="L2"} 7',
    'redoubt_faults_tolerated{component="state-replica"} 1',
    'redoubt_open_incidents{severity="high"} 2',
  ])
    expect(text).toContain(`${line}\n`);
  const memory = /^redoubt_server_resident_memory_bytes\{server="state-replica-1".* (\d+)$/m.exec(text)?.[1];
  if (process.platform === "linux") expect(Number(memory)).toBeGreaterThan(10_000_000);
  expect(text).not.toMatch(/^redoubt_server_resident_memory_bytes\{server="state-replica-2"/m);
});

test("the page is there while the database is away", async () => {
  const text = await page(parts(() => Promise.reject(new Error("away"))));
  expect(text).toContain("redoubt_node_up");
  expect(text).not.toMatch(/^redoubt_open_incidents\{/m);
});

test("nothing else is served", async () => {
  const served = await serveMetrics(clusterMetrics(parts(async () => [])), 0);
  ends.push(served.close);
  expect((await fetch(served.url, { method: "POST" })).status).toBe(405);
  expect((await fetch(new URL("/", served.url))).status).toBe(404);
});
