/** Measures what the cluster still serves to ten times the callers that saturate it, and at ten times its best rate. */
import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { driveLoad } from "@redoubt/client";
import { evaluateCollected } from "../../tooling/test/inspector/inspector.mjs";
import { cpuOf } from "../processes.mjs";
import { open } from "../raw-connection.mjs";
import { honestCall } from "./traffic.mjs";

/** @typedef {import("../../tooling/test/conduit/visitors.mjs").Visitor} Visitor */
/** @typedef {{ url: string, users: readonly Visitor[], slugs: readonly string[] }} Service */
/** @typedef {{ data: string, name: string, pid: number }} Regulator */

const FACTOR = 10;
/** The speed of a shared machine changes by more between two loads than the target allows. */
const ROUNDS = 3;
const SATURATING = /** @type {const} */ ({ kind: "closed", callers: 100 });
/** Below the regulator's limit. */
const CONNECTIONS_MAX = 8_000;
/** The resident size without free heap space. With garbage, it swings by half between two collections. */
const BYTES_IN_USE = "(({ rss, heapTotal, heapUsed }) => rss - heapTotal + heapUsed)(process.memoryUsage())";

/** Only a response shows that the regulator has accepted the connection. @param {string} url @param {string} address */
async function openAccepted(url, address) {
  const connection = await open(url, address);
  await connection.exchange("GET /healthz HTTP/1.1\r\nhost: conduit\r\n\r\n");
  return connection;
}

/**
 * Requests per second.
 * @param {Service} service @param {Parameters<typeof driveLoad>[0]} pacing @param {number} seconds
 * @param {() => Promise<void>} [atEnd] the load stops only after this
 */
async function ratesOf({ url, users, slugs }, pacing, seconds, atEnd) {
  const pools = users.map((user) => ({ user, idle: /** @type {Awaited<ReturnType<typeof open>>[]} */ ([]) }));
  // The kernel would otherwise keep most of the load from the regulator, by delaying new connections.
  const connections = pacing.kind === "open" ? Math.min(2 * pacing.ratePerSecond, CONNECTIONS_MAX) : pacing.callers;
  for (const { user, idle } of pools)
    while (idle.length < connections / pools.length) idle.push(await openAccepted(url, user.address));
  const endsAt = performance.now() + 1_000 * seconds;
  const isOver = () => performance.now() > endsAt;
  const counts = { offered: 0, served: 0 };
  /** @param {{ number: number }} call */
  const send = async ({ number }) => {
    const { user, idle } = /** @type {(typeof pools)[number]} */ (pools[number % pools.length]);
    const { method, to, body } = honestCall(slugs, number);
    const text = JSON.stringify(body) ?? "";
    const head = `${method} ${to} HTTP/1.1\r\nhost: conduit\r\nauthorization: Token ${user.token}\r\nidempotency-key: ${randomUUID()}`;
    const connection = idle.pop() ?? (await open(url, user.address));
    const { status } = await connection.exchange(
      `${head}\r\ncontent-type: application/json\r\ncontent-length: ${text.length}\r\n\r\n${text}`,
    );
    idle.push(connection);
    if (isOver()) return;
    counts.offered++;
    if (status.startsWith("2")) counts.served++;
  };
  let isStopped = false;
  const stop = () => {
    isStopped = true;
  };
  // A request whose connection fails counts as neither offered nor served.
  const load = driveLoad(
    pacing,
    () => isStopped,
    (call) => send(call).catch(() => undefined),
  );
  await Promise.all([
    load,
    pause(1_000 * seconds)
      .then(atEnd)
      .finally(stop),
  ]);
  for (const { close } of pools.flatMap(({ idle }) => idle)) close();
  return { offered: Math.round(counts.offered / seconds), served: Math.round(counts.served / seconds) };
}

/**
 * The regulator's memory is measured at the end, while the flood goes on uncounted.
 * @param {Service} service @param {Regulator} regulator @param {number} ratePerSecond @param {number} seconds
 */
async function flood(service, regulator, ratePerSecond, seconds) {
  const cpuBefore = process.cpuUsage();
  const figures = { generatorCores: 0, megabytes: 0 };
  const atEnd = async () => {
    const { user, system } = process.cpuUsage(cpuBefore);
    figures.generatorCores = (user + system) / 1e6 / seconds;
    figures.megabytes = Math.round((await evaluateCollected(regulator.data, regulator, BYTES_IN_USE)) / 2 ** 20);
  };
  const rates = await ratesOf(service, { kind: "open", ratePerSecond, underWayMax: CONNECTIONS_MAX }, seconds, atEnd);
  return { ...rates, ...figures };
}

/** The cores that this process may use. */
function allowedCores() {
  const list = /Cpus_allowed_list:\s*(\S+)/.exec(readFileSync("/proc/self/status", "utf8"))?.[1] ?? "";
  return list.split(",").flatMap((range) => {
    const [first = 0, last = first] = range.split("-").map(Number);
    return Array.from({ length: last - first + 1 }, (_, at) => first + at);
  });
}

/** A process may have ended meanwhile. @param {readonly number[]} pids @param {readonly number[]} cores */
function pin(pids, cores) {
  for (const pid of pids) {
    const { error } = spawnSync("taskset", ["--all-tasks", "--cpu-list", "--pid", cores.join(), String(pid)]);
    if (error) throw error;
  }
}

/**
 * Gives the generator a core of its own, and the cluster the others. Otherwise a flood would take the generator's CPU time
 * from the cluster, which no real flood can.
 * @template Result
 * @param {import("../processes.mjs").Components} components
 * @param {() => Promise<Result>} measure
 */
export async function onSeparateCores(components, measure) {
  const pidsOfCluster = () => [...cpuOf(components).keys()];
  const cores = allowedCores();
  if (cores.length < 2) throw new Error("measuring an overload needs two cores");
  pin(pidsOfCluster(), cores.slice(1));
  pin([process.pid], cores.slice(0, 1));
  try {
    return await measure();
  } finally {
    pin([process.pid, ...pidsOfCluster()], cores);
  }
}

/**
 * Every load lengthens the lists of comments, so each is compared with the saturated rate just before and after it.
 * @param {Service & { regulator: Regulator, seconds: number }} run
 */
export async function measureOverload({ regulator, seconds, ...service }) {
  const saturate = async () => (await ratesOf(service, SATURATING, seconds / 3)).served;
  const short = await flood(service, regulator, FACTOR * (await saturate()), seconds / 3);
  let first = await saturate();
  /** @type {Round[]} */
  const rounds = [];
  while (rounds.length < ROUNDS) {
    const crowded = await ratesOf(service, { kind: "closed", callers: FACTOR * SATURATING.callers }, seconds / 2);
    const second = await saturate();
    const flooded = await flood(service, regulator, FACTOR * Math.max(second, crowded.served), seconds);
    const third = await saturate();
    rounds.push({ first, crowded: crowded.served, second, third, ...flooded });
    first = third;
  }
  return overloadFiguresOf(rounds, short.megabytes);
}

/** @typedef {Record<"first" | "crowded" | "second" | "third", number> & Awaited<ReturnType<typeof flood>>} Round */

/**
 * The means of all rounds. Their highest memory is compared with that in an earlier and shorter flood, which reveals both a leak
 * and a growing backlog.
 * @param {Round[]} rounds @param {number} earlyMegabytes
 */
export function overloadFiguresOf(rounds, earlyMegabytes) {
  const { first } = /** @type {Round} */ (rounds[0]);
  /** @type {[number, number]} */
  const megabytes = [earlyMegabytes, Math.max(...rounds.map((round) => round.megabytes))];
  /** @param {keyof Round} name */
  const mean = (name) => rounds.reduce((sum, round) => sum + round[name], 0) / rounds.length;
  const crowdedShare = mean("crowded") / ((mean("first") + mean("second")) / 2);
  return {
    saturated: [first, ...rounds.flatMap(({ second, third }) => [second, third])],
    crowdedShare,
    best: Math.round((Math.max(1, crowdedShare) * (mean("second") + mean("third"))) / 2),
    offered: Math.round(mean("offered")),
    served: Math.round(mean("served")),
    generatorCores: mean("generatorCores"),
    megabytes,
    rounds: rounds.map((round) => ({ ...round, megabytes: [earlyMegabytes, round.megabytes] })),
  };
}
