/** Tracing on a real cluster with two regulators, against a real OTLP receiver. */
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";
import { callUntilAnswered, closeConnections, send } from "../harness/http.ts";
import { after, check, countFrom, useStoppedCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { type ReceivedSpan, type Receiver, RECEIVER_HEADER, startReceiver } from "./trace-receiver.ts";

const WAIT_MS = 90_000;
const POLL_MS = 1_000;
/** Low, because the receiver stores only some tens of spans per second. */
const LIMIT = 8;
const FLOOD = countFrom("E2E_TRACING_REQUESTS", 1_000);
const AMOUNT = 73_519;
const PRIVATE = "private-text";
const CALLER_SPAN = "00f067aa0ba902b7";

const cluster = useStoppedCluster();
const folder = mkdtempSync(join(tmpdir(), "redoubt-receiver-"));
const { caller } = cluster;
let receiver: Receiver;

beforeAll(async () => {
  // The port of a sixth node, which this cluster does not have.
  receiver = await startReceiver(folder, cluster.portBase + 9);
  process.env.OTEL_EXPORTER_OTLP_HEADERS = RECEIVER_HEADER;
  const flags = ["--trace-endpoint", receiver.endpoint, "--trace-ratio", "0", "--trace-limit", String(LIMIT)];
  await cluster.start([...flags, "--degree", "traffic-regulator=2"]);

  await callUntilAnswered(caller, "deposit", { customer: 1, account: "checking", amount: 1 });
});
afterAll(async () => {
  await receiver?.stop();
  rmSync(folder, { recursive: true, force: true });
});

async function traced(operation: string, input: object, flags = "01") {
  const traceId = randomBytes(16).toString("hex");
  const headers = {
    traceparent: `00-${traceId}-${CALLER_SPAN}-${flags}`,
    tracestate: `vendor=${PRIVATE}`,
    "idempotency-key": `${PRIVATE}-${randomBytes(8).toString("hex")}`,
  };
  return { traceId, ...(await send(caller, `/v1/operations/${operation}`, { body: JSON.stringify(input), headers })) };
}
const deposit = (flags?: string) => traced("deposit", { customer: 2, account: "checking", amount: AMOUNT }, flags);

const spansWith = (traceId: string, name: string): Promise<ReceivedSpan[]> =>
  until(
    `the span ${name}`,
    WAIT_MS,
    async () => {
      const spans = await receiver.spansOf(traceId);
      return spans.some((span) => span.name === name) ? spans : undefined;
    },
    POLL_MS,
  );

const awaitFreshTrace = async (): Promise<unknown> => spansWith((await deposit()).traceId, "store");

const treeOf = (spans: readonly ReceivedSpan[], parent: string, indent = ""): string[] =>
  spans
    .filter((span) => span.parent === parent)
    .sort((left, right) => left.from - right.from)
    .flatMap(({ id, name, from, to }) => [
      `${indent}${name} ${(to - from).toFixed(0)} ms`,
      ...treeOf(spans, id, `${indent}  `),
    ]);

/** The values of the series that begin with `name` and have `label`. */
async function series(name: string, label = ""): Promise<number[]> {
  const page = await cluster.metrics();
  const lines = page.split("\n").filter((line) => line.startsWith(name) && line.includes(label));
  return lines.map((line) => Number(line.split(" ").at(-1)));
}
const metric = async (name: string, label = ""): Promise<number> =>
  (await series(name, label)).reduce((sum, value) => sum + value, 0);
const awaitAbove = (least: number, name: string, label = ""): Promise<number> =>
  until(`${name} ${label} above ${least}`, WAIT_MS, async () => {
    const value = await metric(name, label);
    return value > least ? value : undefined;
  });

/** Reads that ask to be sampled, from eight connections. Returns the seconds that they took. */
async function flood(): Promise<number> {
  const startedAt = performance.now();
  let left = FLOOD;
  const loop = async (): Promise<void> => {
    while (left-- > 0) expect((await traced("balance", { customer: 3 })).status).toBe(200);
  };
  await Promise.all(Array.from({ length: 8 }, loop));
  return (performance.now() - startedAt) / 1_000;
}

const write = check("a write's spans are under the caller's trace, without its payload or keys", async () => {
  const unsampled = await deposit("00");
  const { traceId, status, headers } = await deposit();
  expect([unsampled.status, status]).toEqual([200, 200]);
  const spans = await spansWith(traceId, "masters' decision");
  const tree = treeOf(spans, CALLER_SPAN);
  expect(tree).toHaveLength(spans.length);
  expect(new Set(spans.map((span) => span.traceId))).toEqual(new Set([traceId]));
  expect(tree.join("\n")).toMatch(/^POST \/v1\/operations\/deposit .*\n {2}attempt .*\n {4}store .*\n {4}store /s);
  const root = spans.find(({ parent }) => parent === CALLER_SPAN);
  expect(JSON.stringify(root?.attributes)).toContain(headers["redoubt-request-id"]);
  const text = JSON.stringify(spans.map(({ name, attributes, events }) => [name, attributes, events]));
  for (const secret of [caller.key, PRIVATE, "checking"]) expect(text).not.toContain(secret);
  expect(text).not.toMatch(new RegExp(`\\b${AMOUNT}\\b`));
  expect(await receiver.spansOf(unsampled.traceId)).toEqual([]);
  // The caller chooses the trace ID, and nothing stores it.
  expect(spawnSync("grep", ["-rlF", "-D", "skip", traceId, cluster.data], { encoding: "utf8" }).stdout).toBe("");
  return `\n${tree.join("\n")}`;
});

const others = check("a read and a refused request have spans too", [after([write])], async () => {
  const read = await traced("balance", { customer: 2 });
  const refused = await traced(PRIVATE, { [PRIVATE]: PRIVATE });
  const tree = treeOf(await spansWith(read.traceId, "POST /v1/operations/balance"), CALLER_SPAN);
  expect(tree.length).toBeGreaterThan(1);
  expect(JSON.stringify(await spansWith(refused.traceId, "POST /v1/operations/{operation}"))).not.toContain(PRIVATE);
  return `\n${tree.join("\n")}`;
});

const failover = check("the next primary traces as well", [after([others])], async () => {
  const isPrimary = ({ component, role }: { component: string; role: string }): boolean =>
    component === "traffic-regulator" && role === "primary";
  await cluster.killServer(isPrimary, WAIT_MS);
  closeConnections();
  await callUntilAnswered(caller, "deposit", { customer: 1, account: "checking", amount: 1 });
  await awaitFreshTrace();
});

const hanging = check("a flood is limited, and a hanging receiver fails no request", [after([failover])], async () => {
  receiver.signal("SIGSTOP");
  const seconds = await flood().catch((error: unknown) => {
    receiver.signal("SIGCONT");
    throw error;
  });
  try {
    const tracesMax = LIMIT * (Math.ceil(seconds) + 1);
    const dropped = await awaitAbove(Math.max(0, FLOOD - tracesMax - 1), "redoubt_traces_dropped_total", "rate-limit");
    await awaitAbove(0, "redoubt_trace_export_failing");
    await awaitAbove(0, "redoubt_trace_spans_total", "failed");
    return `${FLOOD} of ${FLOOD} answered in ${seconds.toFixed(1)} s, at least ${dropped} not traced`;
  } finally {
    receiver.signal("SIGCONT");
  }
});

const dead = check("the export recovers, and a dead receiver fails no request", [after([hanging])], async () => {
  // Exports time out until the receiver has worked off its backlog, and only a further export can show the recovery.
  const hasRecovered = async (): Promise<true | undefined> => {
    await deposit();
    return (await metric("redoubt_trace_export_failing")) === 0 || undefined;
  };
  await until("recovery", WAIT_MS, hasRecovered, POLL_MS);
  await awaitFreshTrace();
  await receiver.stop();
  const seconds = await flood();
  await awaitAbove(0, "redoubt_trace_export_failing");
  return `${FLOOD} of ${FLOOD} answered in ${seconds.toFixed(1)} s`;
});

check("without an endpoint the header is accepted and nothing is traced", [after([dead])], async () => {
  closeConnections();
  await cluster.stop();
  await cluster.start(["--trace-endpoint", "none"]);
  expect((await deposit()).status).toBe(200);
  expect(await series("redoubt_trace")).toEqual([]);
});
