/** A large table under mixed load for hours, with retention, scheduled backups and rejuvenation. */
import { hash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { driveLoad } from "@redoubt/client";
import { expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { callUntilAnswered } from "../harness/http.ts";
import { check, countFrom, scratch, step, useStoppedCluster } from "../harness/suite.ts";

const ROWS = countFrom("E2E_ROWS", 1_000_000);
const RUN_MS = 60_000 * countFrom("E2E_MINUTES", 120);
const RATE_PER_SECOND = 30;
const MEMORY_GROWTH_MAX = 1.2;
/** Temporary servers copy data in the second third. */
const MEMORY_PEAK_MAX = 2;
const HISTORY_MS = RUN_MS / 4;

const application = join(projectRoot, "bench/rows/application");
const flags = ["--app", application, "--production", "--setting", `idempotencyWindowMs=${HISTORY_MS / 2}`];
const cluster = useStoppedCluster("cluster");
/** Loading takes long, so a run in the folder of an interrupted one keeps its rows. */
const isResumed = existsSync(join(cluster.data, "cluster.json"));
const failures: string[] = [];

const SENDERS = Math.ceil(ROWS / 20);

/** Without its stage, which changes. */
function shipmentOf(number: number) {
  const digest = hash("sha512", `${number}`);
  const texts = { trackingCode: digest.slice(0, 24), instructions: digest.repeat(2) };
  return { number, sender: number % SENDERS, grams: number % 30_000, bookedAt: number, ...texts };
}

async function send(operation: string, input: object, expected: object): Promise<void> {
  try {
    const { json, text } = await callUntilAnswered(cluster.caller, operation, input);
    expect(json, `${operation}: ${text}`).toMatchObject(expected);
  } catch (error) {
    failures.push(`${new Date().toISOString()} ${String(error).slice(0, 300)}`);
  }
}

async function book({ number }: { number: number }): Promise<void> {
  const first = { number: 100 * number };
  if (isResumed && (await callUntilAnswered(cluster.caller, "get", first)).json?.number === first.number) return;
  const shipments = Array.from({ length: 100 }, (_, at) => ({ ...shipmentOf(100 * number + at), stage: "booked" }));
  return send("book", { shipments }, { booked: 100 });
}

/** Of five requests, one changes a row, one lists 20, and three read one. */
function sendMixed({ number: count }: { number: number }): Promise<void> {
  const number = hash("md5", `${count}`, "buffer").readUInt32BE() % ROWS;
  if (count % 5 === 0) return send("change", { number, stage: count % 2 ? "underway" : "delivered" }, { number });
  const sender = number % SENDERS;
  if (count % 5 === 1) return send("list", { sender }, Array(20).fill({ sender }));
  return send("get", { number }, shipmentOf(number));
}

/** Including retries. */
const latenciesMs: number[] = [];

async function sendTimed(request: { number: number }): Promise<void> {
  const startedAt = performance.now();
  await sendMixed(request);
  latenciesMs.push(performance.now() - startedAt);
}

/** The most that one server of each component has used, by third of the run. Restarts and spare servers would distort a sum. */
const peakMegabytes: Record<string, number[]> = {};

async function sampleMemory(third: number): Promise<void> {
  for (const { component, pid } of await cluster.servers()) {
    const kilobytes = pid && /RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
    const peaks = peakMegabytes[component] ?? [0, 0, 0];
    peakMegabytes[component] = peaks.with(
      third,
      Math.max(peaks[third] ?? 0, Math.round(Number(kilobytes ?? 0) / 1_024)),
    );
  }
}

const filled = check(`${ROWS} rows are loaded`, async () => {
  await cluster.start(isResumed ? [] : flags);
  cluster.caller.key = cluster.secret("client-key");
  const isFull = (number: number): boolean => 100 * number >= ROWS;
  await driveLoad({ kind: "closed", callers: 3 }, isFull, book);
  expect(failures).toEqual([]);
});

const soaked = step([filled], async () => {
  await cluster.api.retention.set.mutate({ maxAgeMs: HISTORY_MS });
  const every = `${Math.round(RUN_MS / 3 / 60_000)}m`;
  await cluster.redoubt(
    "backup",
    "schedule",
    "--every",
    every,
    "--keep",
    "1",
    "--folder",
    join(scratch.data, "backups"),
  );
  await cluster.redoubt("config", "set", `rejuvenationMs=${RUN_MS / 2}`);
  const before = await cluster.servers();
  const startedAt = Date.now();
  const progress = (): number => (Date.now() - startedAt) / RUN_MS;
  // A sample fails while the manager or a server is being replaced.
  const sampling = setInterval(
    () => sampleMemory(Math.min(2, Math.floor(3 * progress()))).catch(() => undefined),
    5_000,
  );
  await driveLoad({ kind: "open", ratePerSecond: RATE_PER_SECOND }, () => progress() >= 1, sendTimed);
  clearInterval(sampling);
  await cluster.redoubt("config", "set", "rejuvenationMs=0");
  return { before, startedAt };
});

check("no request fails after retries", [soaked], async () => {
  expect(failures.slice(0, 10)).toEqual([]);
  expect(latenciesMs.length).toBeGreaterThan((0.99 * RATE_PER_SECOND * RUN_MS) / 1_000);
  const sorted = Float64Array.from(latenciesMs).sort();
  const at = (share: number): string => `${sorted[Math.ceil(share * sorted.length) - 1]?.toFixed(1)} ms`;
  return `${sorted.length} requests: median ${at(0.5)}, p95 ${at(0.95)}, p99 ${at(0.99)}, slowest ${at(1)}`;
});

check("history was dropped, backups were taken, and every server was replaced", async () => {
  const { before, startedAt } = await soaked();
  const { horizon, hold } = await cluster.api.retention.show.query();
  expect.soft(Date.parse(horizon?.at ?? ""), hold?.text).toBeGreaterThan(startedAt);
  const { lastGoodAt, failure } = await cluster.redoubt("backup", "list");
  expect.soft(Date.parse(lastGoodAt), failure).toBeGreaterThan(startedAt + RUN_MS / 2);
  const pids = (await cluster.servers()).map(({ pid }) => pid);
  expect(before.filter(({ pid }) => pids.includes(pid)).map(({ name }) => name)).toEqual([]);
});

check("memory is level", [soaked], async () => {
  expect(Object.keys(peakMegabytes)).toContain("state-replica");
  for (const [component, [first = 0, second = 0, last = 0]] of Object.entries(peakMegabytes)) {
    const label = `${component} in ${JSON.stringify(peakMegabytes)}`;
    expect(second, label).toBeLessThanOrEqual(MEMORY_PEAK_MAX * first);
    expect(last, label).toBeLessThanOrEqual(MEMORY_GROWTH_MAX * Math.max(first, second));
  }
  return JSON.stringify(peakMegabytes);
});

check("data verify finds no difference", [soaked], async () => {
  const { code, stdout, stderr } = await cluster.command(["data", "verify"], { limitMs: 0 });
  expect(code, stdout + stderr).toBe(0);
});

// This comes last, so that it also covers the end of the load and the verification.
check("no incident has opened", [soaked], async () => {
  expect((await cluster.incidents()).map(({ title }) => title)).toEqual([]);
});
