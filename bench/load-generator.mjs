/**
 * A load generator process. It must be cheap, because it shares the machine with the system under test. Each caller has
 * one keep-alive connection and sends its next request when the last is answered. The process takes commands from its
 * parent ({@link Order}) and answers each with a {@link Result}. It checks every response's status, and that it belongs
 * to its request.
 */
import { setTimeout as pause } from "node:timers/promises";
import { driveLoad } from "@redoubt/client";
import { open } from "./raw-connection.mjs";
import { workloads } from "./workloads.mjs";

/**
 * @typedef {object} Order
 * @property {string} url
 * @property {string} key of the client
 * @property {Record<string, string> | undefined} [paths] by operation, with the input's fields in braces
 * @property {number} callers
 * @property {number} seconds no request begins later; 0: until the workload has no more requests
 * @property {string} workload a name of workloads.mjs
 * @property {any} [options] for the workload
 * @property {boolean} [retries] after a 503, retry with the same idempotency key, as a client should
 *
 * @typedef {object} Result
 * @property {number} requests answered, with whatever status
 * @property {Record<string, number>} statuses
 * @property {number} refusalMs the longest wait for a 429 or 503, after which a caller pauses as Retry-After asks
 * @property {string[]} wrong the first answers that were not right
 * @property {number} failed requests that were refused or answered wrongly
 * @property {number} elapsedMs
 * @property {{ p50: number, p90: number, p99: number, max: number }} latencyMs
 * @property {number} cpuMicroseconds of this process
 * @property {any} outcome what the workload made of the answers
 */

const WRONG_SHOWN = 3;
const RETRY_MS = 1_000;
const RETRY_LIMIT_MS = 60_000;
/** Ids of requests of one process differ from those of all others. */
const RUN = `${process.pid.toString(36)}-${Date.now().toString(36)}`;
let requestsMade = 0;

/** @param {Order} order @returns {Promise<Result>} */
async function run({ url, key, paths, callers, seconds, workload: name, options, retries = false }) {
  const workload = workloads[name]?.(options);
  if (workload === undefined) throw new Error(`no workload "${name}"`);
  const { host } = new URL(url);
  /** @type {number[]} */
  const latencies = [];
  /** @type {Record<string, number>} */
  const statuses = {};
  /** @type {string[]} */
  const wrong = [];
  let refusalMs = 0;
  let failed = 0;
  const cpuBefore = process.cpuUsage();
  const startedAt = performance.now();
  const endAt = seconds === 0 ? Number.POSITIVE_INFINITY : startedAt + seconds * 1_000;

  const connections = await Promise.all(Array.from({ length: callers }, () => open(url)));
  const isRefused = (/** @type {{ status: string }} */ { status }) => status === "429" || status === "503";
  const isOver = (/** @type {number} */ _, /** @type {number} */ caller) => connections[caller]?.isClosed() ?? true;

  await driveLoad({ kind: "closed", callers }, isOver, async ({ caller, scheduledAt: sentAt }) => {
    const { exchange, close } = /** @type {Awaited<ReturnType<typeof open>>} */ (connections[caller]);
    const asked = sentAt < endAt ? workload.next(caller) : undefined;
    if (asked === undefined) return close();
    const text = textOf(asked, host, { key, paths });
    let answer;
    for (; ; await pause(RETRY_MS)) {
      answer = await exchange(text);
      statuses[answer.status] = (statuses[answer.status] ?? 0) + 1;
      if (!retries || !isRefused(answer) || performance.now() - sentAt >= RETRY_LIMIT_MS) break;
    }
    if (isRefused(answer) && /overloaded|too-many-requests/.test(answer.body) && seconds > 0) {
      failed++;
      refusalMs = Math.max(refusalMs, performance.now() - sentAt);
      return pause(Math.max(0, Math.min(RETRY_MS, endAt - performance.now() + 1)));
    }
    latencies.push(performance.now() - sentAt);
    const isRight = answer.status.startsWith("2") && workload.isRight(asked, answer.body);
    if (!isRight) failed++;
    if (!isRight && wrong.length < WRONG_SHOWN) wrong.push(`${answer.status} ${answer.body.slice(0, 300)}`);
  });
  const elapsedMs = performance.now() - startedAt;
  const { user, system } = process.cpuUsage(cpuBefore);
  latencies.sort((left, right) => left - right);
  const quantile = (/** @type {number} */ share) => latencies[Math.floor((latencies.length - 1) * share)] ?? 0;
  return {
    requests: latencies.length,
    statuses,
    wrong,
    failed,
    refusalMs,
    elapsedMs,
    latencyMs: { p50: quantile(0.5), p90: quantile(0.9), p99: quantile(0.99), max: quantile(1) },
    cpuMicroseconds: user + system,
    outcome: workload.outcome?.(),
  };
}

/** @param {import("./workloads.mjs").Request} request @param {string} host @param {Pick<Order, "key" | "paths">} order */
function textOf(request, host, { key, paths }) {
  const { route, input } = request;
  const head = route
    ? `${route.method} ${route.path} HTTP/1.1\r\nauthorization: Token ${route.token}`
    : `POST ${pathOf(request, paths)} HTTP/1.1\r\nauthorization: Bearer ${key}\r\nidempotency-key: ${RUN}-${++requestsMade}`;
  if (input === undefined) return `${head}\r\nhost: ${host}\r\n\r\n`;
  const body = JSON.stringify(input);
  return `${head}\r\nhost: ${host}\r\ncontent-type: application/json\r\ncontent-length: ${Buffer.byteLength(body)}\r\n\r\n${body}`;
}

/** @param {import("./workloads.mjs").Request} request @param {Order["paths"]} paths */
function pathOf({ operation, input }, paths) {
  const path = paths?.[operation];
  if (path === undefined) return `/v1/operations/${operation}`;
  return path.replaceAll(/\{(\w+)\}/g, (_, field) => input[field]);
}

process.on("message", (/** @type {Order} */ order) => {
  run(order).then(
    (result) => process.send?.(result),
    (error) => process.send?.({ failure: error instanceof Error ? error.message : String(error) }),
  );
});
process.on("disconnect", () => process.exit(0));
