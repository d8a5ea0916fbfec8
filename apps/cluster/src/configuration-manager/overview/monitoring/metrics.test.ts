import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { LATENCY_BINS, latencyBinOf } from "@redoubt/protocol";
import { quarantineReasons } from "@redoubt/shared";
import { expect, onTestFinished, test } from "vitest";
import { checkMetrics, firingAlerts, NO_PROMTOOL, SCRAPE_SECONDS } from "../../../../../../tooling/test/promtool.ts";
import { clusterMetrics, type MetricsParts } from "./metrics.ts";
import { serveMetrics } from "./metrics-server.ts";
import { REFUSAL_REASONS } from "./request-metrics.ts";

const server = (name: string, state: string, pid: number) => ({
  server: name,
  component: "state-replica",
  node: "node-1",
  state,
  health: { pid },
});

const DISK = { path: "/", state: "ok", sizeBytes: 9, freeBytes: 5, inodes: 9, freeInodes: 5 };
const CERTIFICATE = { name: "clients", state: "ok", expiresAt: "2030-01-01T00:00:00Z", filesProblem: null };
const HEALTHY = {
  state: "ok",
  disks: [DISK],
  certificates: [CERTIFICATE],
  databases: [{ name: "auth", problem: null }],
};

const parts = (incidents: () => Promise<readonly { severity: string }[]>, changes: object = {}): MetricsParts =>
  ({
    registry: {
      nodes: [{ name: "node-1", state: "up", host: { memoryFreeBytes: 5_000 } }],
      servers: [server("state-replica-1", "up", process.pid), server("state-replica-2", "down", -1)],
    },
    traffic: {
      latest: { released: 7, "rejected.signature": 2, "quarantined.acceptance": 1, "edge.client.traffic-regulator": 9 },
      logs: { L1: 1, L2: 7, L3: 0 },
      current: { latencyMs: { p50: 5, p99: 20 } },
      latencyBins: Array.from(
        { length: LATENCY_BINS },
        (_, bin) => [5, 5, 300].filter((ms) => latencyBinOf(ms) === bin).length,
      ),
    },
    degrees: { all: () => ({ "state-replica": { wanted: 3, faultsToleratedNow: 1 } }) },
    database: { answering: incidents },
    regulator: { name: "traffic-regulator-1", lagOf: () => undefined },
    monitoring: { health: HEALTHY },
    detectors: {
      reported: [
        { node: "node-1", detector: "aide", file: "/a", problem: null, lines: 3, unreadable: 0, skippedBytes: 0 },
      ],
    },
    rejuvenation: { blocked: [] },
    conflicts: { rows: [{ operation: "buy", kind: "unique", objectType: "ticket", name: "seat", total: 4 }] },
    ...changes,
  }) as unknown as MetricsParts;

async function page(of: MetricsParts): Promise<string> {
  const served = await serveMetrics(clusterMetrics(of), 0);
  onTestFinished(served.close);
  const response = await fetch(served.url);
  expect(response.status).toBe(200);
  return response.text();
}

test("one page has nodes, servers, requests and incidents", async () => {
  const text = await page(parts(async () => ["critical", "info", "critical"].map((severity) => ({ severity }))));
  for (const line of [
    'redoubt_node_up{node="node-1"} 1',
    'redoubt_server_up{server="state-replica-1",component="state-replica",node="node-1"} 1',
    'redoubt_server_up{server="state-replica-2",component="state-replica",node="node-1"} 0',
    'redoubt_requests_total{outcome="released"} 7',
    'redoubt_refused_requests_total{reason="signature"} 2',
    'redoubt_quarantined_requests_total{reason="acceptance"} 1',
    'redoubt_conflicts_total{operation="buy",kind="unique",object_type="ticket",name="seat"} 4',
    'redoubt_request_latency_seconds{percentile="99"} 0.02',
    'redoubt_log_requests{log="L2"} 7',
    'redoubt_faults_tolerated{component="state-replica"} 1',
    'redoubt_open_incidents{severity="critical"} 2',
    'redoubt_open_incidents{severity="warning"} 0',
    'redoubt_requests_total{outcome="held"} 0',
    'redoubt_request_duration_seconds_bucket{le="0.0043"} 0',
    'redoubt_request_duration_seconds_bucket{le="0.00892"} 2',
    'redoubt_request_duration_seconds_bucket{le="0.342"} 3',
    "redoubt_request_duration_seconds_count 3",
    'redoubt_disk_free_bytes{path="/"} 5',
    'redoubt_certificate_expiry_timestamp_seconds{certificate="clients"} 1893456000',
  ])
    expect(text).toContain(`${line}\n`);
  const memory = /^redoubt_server_resident_memory_bytes\{server="state-replica-1".* (\d+)$/m.exec(text)?.[1];
  if (process.platform === "linux") expect(Number(memory)).toBeGreaterThan(10_000_000);
  const anonymous = /^redoubt_server_anonymous_memory_bytes\{server="state-replica-1".* (\d+)$/m.exec(text)?.[1];
  expect(Number(anonymous)).toBeLessThan(Number(memory));
  expect(text).not.toMatch(/^redoubt_server_resident_memory_bytes\{server="state-replica-2"/m);
});

test.each([
  ["refuses", () => Promise.reject(new Error("refused"))],
  ["hangs", () => new Promise<never>(() => undefined)],
])("the page is served while the database %s", async (_, query) => {
  const text = await page(parts(query));
  expect(text).toContain("redoubt_node_up");
  expect(text).not.toMatch(/^redoubt_open_incidents\{/m);
});

test("nothing else is served", async () => {
  const served = await serveMetrics(clusterMetrics(parts(async () => [])), 0);
  onTestFinished(served.close);
  expect((await fetch(served.url, { method: "POST" })).status).toBe(405);
  expect((await fetch(new URL("/", served.url))).status).toBe(404);
});

const ROOT = join(import.meta.dirname, "../../../../../..");
const scrape = (changes: object) => clusterMetrics(parts(async () => [], changes)).exposition();
/** A manager that has had health reports of the regulator, and no traffic report. */
const withTotals = (counters: object | undefined) => ({
  registry: { nodes: [], servers: [{ ...server("traffic-regulator-1", "up", -1), health: counters && { counters } }] },
  traffic: { latest: {}, logs: {}, current: {}, latencyBins: [] },
});

test("a server that cannot write is not up", async () => {
  const servers = [{ ...server("state-replica-1", "up", -1), diskFault: "the disk at / is full" }];
  expect(await scrape({ registry: { nodes: [], servers } })).toMatch(/^redoubt_server_up\{.*\} 0$/m);
});

test("every reason for a refusal or a quarantine starts at zero", async () => {
  const folder = join(ROOT, "packages/protocol/src/traffic-regulator");
  const files = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((name) => /^[^.]+\.ts$/.test(name));
  const sources = files.map((name) => readFileSync(join(folder, name), "utf8")).join("");
  const used = [...sources.matchAll(/(?:counted: "|"rejected\.)([a-z-]+)"/g)].map(([, reason]) => reason);
  expect(new Set(REFUSAL_REASONS)).toEqual(new Set(used));
  const text = await scrape(withTotals({}));
  for (const reason of used) expect(text).toContain(`redoubt_refused_requests_total{reason="${reason}"} 0\n`);
  for (const reason of quarantineReasons)
    expect(text).toContain(`redoubt_quarantined_requests_total{reason="${reason}"} 0\n`);
});

test("every metric and every alert rule is documented", async () => {
  const page = readFileSync(join(ROOT, "docs/reference/metrics.md"), "utf8");
  const rules = readFileSync(join(ROOT, "deploy/prometheus/redoubt.rules.yml"), "utf8");
  const names = [...(await scrape({})).matchAll(/^# TYPE (\w+)/gm), ...rules.matchAll(/alert: (\w+)/g)];
  expect(names.length).toBeGreaterThan(40);
  expect(names.map(([, name]) => name).filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
});

test("the first quarantine raises an alert, and a restart of the manager does not", async ({ skip }) => {
  skip(NO_PROMTOOL !== null, NO_PROMTOOL ?? "");
  const totals = [{}, { "quarantined.crash": 1 }, undefined].map((counters) => scrape(withTotals(counters)));
  const [none = "", one = "", unknown = ""] = await Promise.all(totals);
  expect(firingAlerts([none, none, one])).toContain("RedoubtQuarantined");
  expect(firingAlerts([one, unknown, one])).not.toContain("RedoubtQuarantined");
});

const lasting = (seconds: number, text: string): string[] => Array(seconds / SCRAPE_SECONDS).fill(text);

test("an alert fires when the managers' pods are gone, but not during a failover", ({ skip }) => {
  skip(NO_PROMTOOL !== null, NO_PROMTOOL ?? "");
  const target = (namespace: string, pod: number) => `up{job="redoubt",namespace="${namespace}",pod="${pod}"} 1\n`;
  const [first, second, other] = [target("shop", 1), target("shop", 2), target("bank", 1)];
  expect(firingAlerts([first, ...lasting(90, "")])).toEqual(["RedoubtAbsent"]);
  expect(firingAlerts(lasting(90, ""))).toEqual(["RedoubtAbsent"]);
  expect(firingAlerts([first + other, ...lasting(90, other)])).toEqual(["RedoubtAbsent"]);
  expect(firingAlerts([first, ...lasting(30, "")])).toEqual([]);
  expect(firingAlerts([first, ...lasting(30, ""), ...lasting(90, second)])).toEqual([]);
});

test("a server that stays down raises an alert while faults are still tolerated", async ({ skip }) => {
  skip(NO_PROMTOOL !== null, NO_PROMTOOL ?? "");
  expect(firingAlerts(lasting(310, await scrape({})))).toEqual(["RedoubtServerDown"]);
});

test("the shipped rules warn before a disk or a certificate fails", async ({ skip }) => {
  skip(NO_PROMTOOL !== null, NO_PROMTOOL ?? "");
  const healthy = await scrape({});
  checkMetrics(healthy);
  expect(firingAlerts([healthy, healthy])).toEqual([]);
  const certificates = [{ ...CERTIFICATE, state: "expiring", filesProblem: "mismatch" }];
  const troubled = await scrape({
    monitoring: { health: { ...HEALTHY, disks: [{ ...DISK, state: "low" }], certificates } },
    detectors: {
      reported: [
        { node: "node-1", detector: "aide", file: "/a", problem: null, lines: 4, unreadable: 1, skippedBytes: 0 },
      ],
    },
  });
  expect(firingAlerts([healthy, troubled])).toEqual([
    "RedoubtCertificateExpiring",
    "RedoubtCertificateFilesUnusable",
    "RedoubtDetectorMissesLines",
    "RedoubtDiskLow",
  ]);
});
