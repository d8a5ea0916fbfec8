/** Measures what the cluster still serves to ten times the callers that saturate it, and at ten times its best rate. */
import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { driveLoad } from "@redoubt/client";
import { cpuOf } from "../processes.mjs";
import { open } from "../raw-connection.mjs";
import { honestCall } from "./traffic.mjs";

/** @typedef {import("../../tooling/test/conduit/visitors.mjs").Visitor} Visitor */
/** @typedef {{ url: string, users: readonly Visitor[], slugs: readonly string[] }} Service */

const FACTOR = 10;
/** The speed of a shared machine changes by more between two loads than the target allows. */
const ROUNDS = 3;
const SATURATING = /** @type {const} */ ({ kind: "closed", callers: 100 });
/** Below the regulator's limit. */
const CONNECTIONS_MAX = 8_000;

/** Only a response shows that the regulator has accepted the connection. @param {string} url @param {string} address */
async function openAccepted(url, address) {
  const connection = await open(url, address);
  await connection.exchange("GET /healthz HTTP/1.1\r\nhost: conduit\r\n\r\n");
  return connection;
}

/** Requests per second. @param {Service} service @param {Parameters<typeof driveLoad>[0]} pacing @param {number} seconds */
async function ratesOf({ url, users, slugs }, pacing, seconds) {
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
  // A request whose connection fails counts as neither offered nor served.
  await driveLoad(pacing, isOver, (call) => send(call).catch(() => undefined));
  for (const { close } of pools.flatMap(({ idle }) => idle)) close();
  return { offered: Math.round(counts.offered / seconds), served: Math.round(counts.served / seconds) };
}

/** @param {Service} service @param {number} pid the regulator's @param {number} ratePerSecond @param {number} seconds */
async function flood(service, pid, ratePerSecond, seconds) {
  const cpuBefore = process.cpuUsage();
  const halfwayAt = performance.now() + 500 * seconds;
  /** @type {[number, number]} */
  const megabytes = [0, 0];
  const sampling = setInterval(() => {
    const kilobytes = /RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
    const half = performance.now() < halfwayAt ? 0 : 1;
    megabytes[half] = Math.max(megabytes[half], Math.round(Number(kilobytes) / 1_024));
  }, 500);
  const rates = await ratesOf(service, { kind: "open", ratePerSecond, underWayMax: CONNECTIONS_MAX }, seconds);
  clearInterval(sampling);
  const { user, system } = process.cpuUsage(cpuBefore);
  return { ...rates, generatorCores: (user + system) / 1e6 / seconds, megabytes };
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
 * @param {Service & { pid: number, seconds: number }} run
 */
export async function measureOverload({ pid, seconds, ...service }) {
  const saturate = async () => (await ratesOf(service, SATURATING, seconds / 3)).served;
  let first = await saturate();
  /** @type {Round[]} */
  const rounds = [];
  while (rounds.length < ROUNDS) {
    const crowded = await ratesOf(service, { kind: "closed", callers: FACTOR * SATURATING.callers }, seconds / 2);
    const second = await saturate();
    const flooded = await flood(service, pid, FACTOR * Math.max(second, crowded.served), seconds);
    const third = await saturate();
    rounds.push({ first, crowded: crowded.served, second, third, ...flooded });
    first = third;
  }
  return overloadFiguresOf(rounds);
}

/** @typedef {Record<"first" | "crowded" | "second" | "third", number> & Awaited<ReturnType<typeof flood>>} Round */

/** The means of all rounds. Memory is that of the first flood, because later ones reuse it. @param {Round[]} rounds */
export function overloadFiguresOf(rounds) {
  const { first, megabytes } = /** @type {Round} */ (rounds[0]);
  /** @param {Exclude<keyof Round, "megabytes">} name */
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
    rounds,
  };
}
