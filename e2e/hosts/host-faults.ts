/** The loss of one host under load, and what clients, administrators and the manager's database see of it. */
import { expect } from "vitest";
import type { HostCluster } from "../harness/namespaces/host-cluster.ts";
import type { Host } from "../harness/namespaces/host.ts";
import { until } from "../harness/wait.ts";
import type { Load } from "../load/closed-loop.ts";
import type { Received, WebhookReceiver } from "../support/webhook-receiver.ts";

const LIMIT_MS = 60_000;
const ANSWERS = 20;
const POLL_MS = 250;
/** All test hosts share the machine's CPUs, so this alert can be true at any time. */
const TOO_SLOW = /too slow/;

export interface Loss {
  readonly node: string;
  /** The host's primaries and lease holders before the fault. */
  readonly roles: string[];
  /** The longest time without a reply to a write. */
  readonly pauseMs: number;
  /** From the fault until a manager reported the node as down. */
  readonly managerMs: number;
  readonly alertMs: number;
}

export const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

export const describeLoss = ({ roles, pauseMs, managerMs, alertMs }: Loss): string =>
  `${roles.join(", ") || "no primary"}: longest pause ${seconds(pauseMs)}, reported as down after ${seconds(managerMs)}, alert after ${seconds(alertMs)}`;

/** Messages about incidents. Delivery is at least once, so repeats of one delivery count once. */
export function alertsOf({ received }: WebhookReceiver, ...stages: string[]): Received[] {
  const distinct = new Map(received.map((message) => [message.deliveryId, message]));
  return [...distinct.values()].filter(
    ({ incident, subject }) => incident !== undefined && stages.includes(incident.stage) && !TOO_SLOW.test(subject),
  );
}

/** Resolves when the cluster serves without the host, and has sent an alert about it. */
export async function loseHost(
  { cluster, load, receiver }: { cluster: HostCluster; load: Load; receiver: WebhookReceiver },
  host: Host,
  fault: () => Promise<void>,
): Promise<Loss> {
  const { servers } = await cluster.ready();
  const node = await cluster.nodeOf(host);
  const roles = servers
    .filter((server) => server.node === node && ["primary", "lease holder"].includes(server.role))
    .map(({ component }) => component);
  const earlier = alertsOf(receiver, "opened").length;
  await load.answers(ANSWERS, LIMIT_MS);
  load.startGap();
  const startedAtMs = performance.now();
  const timed = (event: Promise<unknown>): Promise<number> => event.then(() => performance.now() - startedAtMs);
  await fault();
  const isDown = async () => (await cluster.status()).nodes.find((each) => each.name === node && each.state === "down");
  const alert = async () =>
    alertsOf(receiver, "opened").find(({ subject }, at) => at >= earlier && subject.includes(node));
  const [managerMs, alertMs] = await Promise.all([
    timed(until(`a manager reports that ${node} is down`, LIMIT_MS, isDown, POLL_MS)),
    timed(until(`an alert about ${node}`, LIMIT_MS, alert)),
  ]);
  await load.answers(ANSWERS, LIMIT_MS);
  return { node, roles, pauseMs: load.longestGapMs, managerMs, alertMs };
}

/** Runs the query of docs/operate/failover.md, after making sure that it has several terms to compare. */
export async function checkManagerTerms({ network }: HostCluster): Promise<string> {
  const count = async (query: string): Promise<number> => Number(await network.outside.sql("manager", query));
  const terms = await count('SELECT count(DISTINCT epoch) FROM "ManagerWrite"');
  const writes = await count('SELECT count(*) FROM "ManagerWrite"');
  const late = await count(
    'SELECT count(*) FROM "ManagerWrite" w JOIN "ManagerLease" l ON l.epoch > w.epoch AND l."acquiredAt" <= w.at',
  );
  expect(terms).toBeGreaterThan(1);
  expect(late).toBe(0);
  return `${writes} transactions in ${terms} terms, ${late} after the next term began`;
}
