/** A large table under mixed load for hours, with retention, scheduled backups and rejuvenation. */
import { hash } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { driveLoad } from "@redoubt/client";
import { expect } from "vitest";
import { projectRoot } from "../../../tooling/setup/workspaces.mjs";
import { callUntilAnswered } from "../../harness/http.ts";
import { check, countFrom, scratch, step, useStoppedCluster } from "../../harness/suite.ts";
import { pause, until } from "../../harness/wait.ts";
import { type Megabytes, plantLeak, recordPeaks, retainedBy } from "./memory.ts";

const ROWS = countFrom("E2E_ROWS", 1_000_000);
const RUN_MS = 60_000 * countFrom("E2E_MINUTES", 120);
const RATE_PER_SECOND = 30;
/** Caches and the retained history fill first. Then the same processes run on, and only then are they replaced. */
const WARM_UP_MS = 0.3 * RUN_MS;
const STEADY_MS = 0.35 * RUN_MS;
const SAMPLE_GAP_MS = RUN_MS / 100;
/** In two hours, the steady period has 75 000 requests, so this is 170 bytes for each. */
const RETAINED_GROWTH_MAX_MIB = 12;
/** One master gets a leak, to show that the check finds it. */
const LEAK = { server: "state-master-3", megabytes: 2 * RETAINED_GROWTH_MAX_MIB };
/** The peaks include threads and LevelDB, but also garbage. */
const STEADY_PEAK_MAX = 1.5;
/** Temporary servers copy the state. */
const REJUVENATION_PEAK_MAX = 2;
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

const peaks = { warmUp: {} as Megabytes, steady: {} as Megabytes, rejuvenation: {} as Megabytes };
let period: keyof typeof peaks = "warmUp";

/** Returns what each process retained before and after the steady period. */
async function passPeriods(): Promise<Record<"early" | "late", Megabytes>> {
  await pause(WARM_UP_MS);
  const servers = (await cluster.servers()).flatMap(({ name, pid }) => (pid ? { name, pid } : []));
  const processes = [...servers, ...cluster.recorded().filter(({ name }) => /^(node-|console)/.test(name))];
  const early = await retainedBy(cluster, processes, SAMPLE_GAP_MS);
  period = "steady";
  await plantLeak(cluster, { name: LEAK.server, pid: cluster.pidOf(LEAK.server) }, LEAK.megabytes, STEADY_MS);
  await pause(STEADY_MS);
  const late = await retainedBy(cluster, processes, SAMPLE_GAP_MS);
  period = "rejuvenation";
  const { code, stdout, stderr } = await cluster.command(["server", "rejuvenate"], { limitMs: 0 });
  expect(code, stdout + stderr).toBe(0);
  const pids = (await cluster.servers()).map(({ pid }) => pid);
  expect(servers.filter(({ pid }) => pids.includes(pid))).toEqual([]);
  return { early, late };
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
  const startedAt = Date.now();
  // A sample fails while the manager or a server is being replaced.
  const sampling = setInterval(() => recordPeaks(cluster, peaks[period]).catch(() => undefined), 5_000);
  let isOver = false;
  const load = driveLoad({ kind: "open", ratePerSecond: RATE_PER_SECOND }, () => isOver, sendTimed);
  try {
    const [retained] = await Promise.all([passPeriods(), pause(RUN_MS)]);
    return { retained, startedAt };
  } finally {
    isOver = true;
    clearInterval(sampling);
    await load;
  }
});

check("no request fails after retries", [soaked], async () => {
  expect(failures.slice(0, 10)).toEqual([]);
  expect(latenciesMs.length).toBeGreaterThan((0.99 * RATE_PER_SECOND * RUN_MS) / 1_000);
  const sorted = Float64Array.from(latenciesMs).sort();
  const at = (share: number): string => `${sorted[Math.ceil(share * sorted.length) - 1]?.toFixed(1)} ms`;
  return `${sorted.length} requests: median ${at(0.5)}, p95 ${at(0.95)}, p99 ${at(0.99)}, slowest ${at(1)}`;
});

check("history was dropped, and backups were taken", async () => {
  const { startedAt } = await soaked();
  // The rejuvenation may just have replaced the manager, which learns the horizon from the masters.
  await until("the horizon has passed the start of the load", 30_000, async () => {
    const { horizon, hold } = await cluster.api.retention.show.query();
    expect(Date.parse(horizon?.at ?? ""), hold?.text).toBeGreaterThan(startedAt);
    return true;
  });
  const { lastGoodAt, failure } = await cluster.redoubt("backup", "list");
  expect.soft(Date.parse(lastGoodAt), failure).toBeGreaterThan(startedAt + RUN_MS / 2);
});

check("the planted leak is the only one", async () => {
  const { early, late } = (await soaked()).retained;
  const figures = Object.entries(late).map(([name, megabytes]) => `${name} ${early[name]} to ${megabytes} MiB`);
  const leaking = Object.keys(late).filter((name) => (late[name] ?? 0) - (early[name] ?? 0) > RETAINED_GROWTH_MAX_MIB);
  expect(leaking, figures.join(", ")).toEqual([LEAK.server]);
  return figures.join(", ");
});

check("the peak memory of each component is level", [soaked], async () => {
  expect(Object.keys(peaks.warmUp)).toContain("state-replica");
  for (const [component, warm] of Object.entries(peaks.warmUp)) {
    const label = `${component} in ${JSON.stringify(peaks)}`;
    const planted = LEAK.server.startsWith(component) ? LEAK.megabytes : 0;
    expect(peaks.steady[component], label).toBeLessThanOrEqual(STEADY_PEAK_MAX * (warm + planted));
    expect(peaks.rejuvenation[component], label).toBeLessThanOrEqual(REJUVENATION_PEAK_MAX * warm);
  }
  return JSON.stringify(peaks);
});

check("data verify finds no difference", [soaked], async () => {
  const { code, stdout, stderr } = await cluster.command(["data", "verify"], { limitMs: 0 });
  expect(code, stdout + stderr).toBe(0);
});

// This comes last, so that it also covers the end of the load and the verification.
check("no incident has opened", [soaked], async () => {
  expect((await cluster.incidents()).map(({ title }) => title)).toEqual([]);
});
