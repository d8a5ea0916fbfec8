/**
 * Each kind of outage sends a subscriber to critical alerts exactly one message within 30 s, and one when it is resolved. Planned
 * maintenance sends none.
 */
import { strict as assert } from "node:assert";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { beforeAll, describe, expect } from "vitest";
import { send } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { signalAll } from "../harness/processes.ts";
import { after, check, checkShutdown, step, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { openWebhookReceiver, type WebhookReceiver } from "../support/webhook-receiver.ts";

type Repair = () => Promise<unknown>;
type Fault = (cluster: LocalCluster, servers: string[]) => Promise<Repair>;
interface Run {
  cluster: LocalCluster;
  /** subjects that the subscriber to critical alerts got since this case began */
  critical: () => string[];
  /** the same for the subscriber to warnings */
  warnings: () => string[];
  heartbeats: () => number;
}

const ALERT_LIMIT_MS = 30_000;
const RECOVERY_LIMIT_MS = 120_000;
const REQUEST_PERIOD_MS = 200;
const SIGNAL_PERIOD_MS = 200;

const first = (component: string, count: number) =>
  Array.from({ length: count }, (_, index) => `${component}-${index + 1}`);

/** Node agents restart what is killed, and the regulator has frozen execution servers replaced: so every new process gets the signal, too. */
function keepSignalling(cluster: LocalCluster, servers: string[], signal: NodeJS.Signals) {
  const pids = () => cluster.recorded().flatMap(({ name, pid }) => (servers.includes(name) ? [pid] : []));
  signalAll(pids(), signal);
  const timer = setInterval(() => signalAll(pids(), signal), SIGNAL_PERIOD_MS);
  return async () => {
    clearInterval(timer);
    signalAll(pids(), "SIGCONT");
  };
}

const crashing: Fault = async (cluster, servers) => keepSignalling(cluster, servers, "SIGKILL");
const frozen: Fault = async (cluster, servers) => keepSignalling(cluster, servers, "SIGSTOP");
async function down(cluster: LocalCluster, servers: string[]) {
  for (const server of servers)
    await cluster.api.servers.end.mutate({ server, kill: true, force: true, reason: "outage test" });
  return () => Promise.all(servers.map((server) => cluster.api.servers.start.mutate({ server, reason: "repair" })));
}

const health = (cluster: LocalCluster): Promise<{ state: string; problems: string[] }> =>
  cluster.api.monitoring.check.query();

const outage = (fault: Fault, servers: string[]) => async (run: Run) => {
  const { cluster, critical, heartbeats } = run;
  const startedAt = performance.now();
  const repair = await fault(cluster, servers);
  let seconds = 0;
  let beats = 0;
  try {
    await until("the alert", ALERT_LIMIT_MS - (performance.now() - startedAt), () => critical().length > 0);
    seconds = (performance.now() - startedAt) / 1000;
    const { value, code } = await cluster.attempt("status", "--check");
    expect([value.state, code]).toStrictEqual(["outage", 1]);
    beats = heartbeats();
  } finally {
    await repair();
  }
  let beatsInOutage = 0;
  await until("the resolution", RECOVERY_LIMIT_MS, () => {
    if (critical().length > 1) return true;
    beatsInOutage = heartbeats() - beats;
    return false;
  });
  await cluster.healthy();
  const [opened = "", resolved = "", ...more] = critical();
  expect(opened).toMatch(/^\[critical\] Outage: /);
  expect(resolved).toMatch(/^\[resolved\] Outage: .* \(lasted /);
  expect(more).toStrictEqual([]);
  // The first heartbeat after the outage may overtake the message.
  assert.ok(beatsInOutage <= 1, `${beatsInOutage} heartbeats during the outage`);
  return `after ${seconds.toFixed(1)} s: ${opened}`;
};

async function plannedWork({ cluster, critical, heartbeats }: Run) {
  const beats = heartbeats();
  await cluster.redoubt("node", "maintenance", "add", "node-2");
  const repair = await down(cluster, ["state-replica-2"]);
  await until("a degraded cluster", ALERT_LIMIT_MS, async () => (await health(cluster)).state === "degraded");
  expect((await cluster.attempt("status", "--check")).code).toBe(1);
  await repair();
  await cluster.redoubt("node", "maintenance", "remove", "node-2");
  await cluster.healthy();
  await cluster.redoubt("server", "rejuvenate", "traffic-regulator-1");
  await cluster.healthy();
  expect(await cluster.redoubt("status", "--check")).toStrictEqual({ state: "ok", problems: [] });
  expect(critical()).toStrictEqual([]);
  assert.ok(heartbeats() > beats, "heartbeats");
}

async function crashLoop({ cluster, critical }: Run) {
  const repair = await crashing(cluster, ["execution-server-3"]);
  await until("the escalation", 2 * ALERT_LIMIT_MS, () => critical().length > 0).finally(repair);
  await until("the resolution", 2 * RECOVERY_LIMIT_MS, () => critical().length > 1);
  expect(critical().join("\n")).toMatch(/^\[critical\] execution-server-3 is in a crash loop.*\n\[resolved\] [^\n]*$/);
}

async function failover({ cluster, critical, warnings }: Run) {
  for (const component of ["traffic-regulator", "configuration-manager"]) {
    await cluster.redoubt("degree", "apply", component, "--count", "2");
    await cluster.healthy();
    const primary = await cluster.primary(component);
    await (await crashing(cluster, [primary.name]))();
    const expected = `[warning] Failover from ${primary.name} to ${component}-`;
    await until(expected, ALERT_LIMIT_MS, () => warnings().some((subject) => subject.startsWith(expected)));
    await cluster.healthy();
  }
  expect(critical()).toStrictEqual([]);
}

/** In this order: `failover` adds a backup regulator. */
const CASES: Record<string, (run: Run) => Promise<unknown>> = {
  "one outage alert for two crashing replicas": outage(crashing, first("state-replica", 2)),
  "one outage alert for two stopped replicas": outage(down, first("state-replica", 2)),
  "one outage alert for two frozen replicas": outage(frozen, first("state-replica", 2)),
  "one outage alert for two stopped masters": outage(down, first("state-master", 2)),
  "one outage alert for two frozen masters": outage(frozen, first("state-master", 2)),
  "one outage alert for a stopped regulator": outage(down, first("traffic-regulator", 1)),
  "one outage alert for a frozen regulator": outage(frozen, first("traffic-regulator", 1)),
  "one outage alert for stopped execution servers": outage(down, first("execution-server", 3)),
  "one outage alert for frozen execution servers": outage(frozen, first("execution-server", 3)),
  "planned maintenance sends no critical alert": plannedWork,
  "a crash loop escalates to one critical alert": crashLoop,
  "a failover sends only a warning": failover,
};

async function subscribe(cluster: LocalCluster, minimumSeverity: "warning" | "critical") {
  const receiver = await openWebhookReceiver();
  await cluster.subscribe(receiver, { minimumSeverity });
  return receiver;
}

function subjectsFromNow({ received }: WebhookReceiver) {
  const from = received.length;
  return () => received.slice(from).map(({ subject }) => subject);
}

const cluster = useCluster();
const { caller } = cluster;
let pager: WebhookReceiver;
let mailbox: WebhookReceiver;
let heartbeats = 0;
const monitor = createServer((_request, response) => response.end(String(++heartbeats)));

describe("under load", () => {
  beforeAll(async () => {
    [pager, mailbox] = [await subscribe(cluster, "critical"), await subscribe(cluster, "warning")];
    await once(monitor.listen(0, "127.0.0.1"), "listening");
    const body = JSON.stringify({ from: 1, to: 2, amount: 1 });
    const load = setInterval(
      () => void send(caller, "/v1/operations/transfer", { body }).catch(String),
      REQUEST_PERIOD_MS,
    );
    return async () => {
      clearInterval(load);
      monitor.closeAllConnections();
      monitor.close();
      await Promise.all([pager.close(), mailbox.close()]);
    };
  });
  const healthy = check("a normal start raises no critical incident, and the heartbeat is accepted", async () => {
    await cluster.healthy();
    const { port } = monitor.address() as AddressInfo;
    await cluster.redoubt("alert", "heartbeat", "set", `http://127.0.0.1:${port}/ping`, "--every", "5s");
    const incidents = await cluster.api.incidents.list.query({});
    expect(JSON.stringify(incidents)).not.toMatch(/"critical"|"Failover/);
  });
  const counting = step([after([healthy])], async () => subjectsFromNow(pager));
  let counted = 0;
  const cases = Object.entries(CASES).map(([name, body]) =>
    check(name, [counting], async () => {
      const critical = subjectsFromNow(pager);
      try {
        return await body({ cluster, critical, warnings: subjectsFromNow(mailbox), heartbeats: () => heartbeats });
      } finally {
        counted += critical().length;
      }
    }),
  );
  check("no message came late, and every subject is under 80 characters", [after(cases)], async () => {
    const all = await counting();
    expect(all().length, all().join("\n")).toBe(counted);
    for (const { subject } of mailbox.received) assert.ok(subject.length < 80, subject);
  });
});
checkShutdown(cluster);
