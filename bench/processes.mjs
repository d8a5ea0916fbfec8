/** The resource use of the processes under test. */
import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";

const TICKS_PER_SECOND = 100;
const EXIT_WAIT_MS = 10_000;

/** @param {number | string} pid @returns {{ parent: number, cpuMicroseconds: number } | undefined} undefined when it has ended */
function statOf(pid) {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, "latin1");
    const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
    const ticks = Number(fields[11]) + Number(fields[12]);
    return { parent: Number(fields[1]), cpuMicroseconds: (ticks * 1_000_000) / TICKS_PER_SECOND };
  } catch {
    return undefined;
  }
}

/** User and system time of a process so far, microseconds; undefined when it has ended. @param {number} pid */
export const cpuMicroseconds = (pid) => statOf(pid)?.cpuMicroseconds;

/** @typedef {Map<number, string>} Components pid → what the process is */

/** What a cluster's processes are, without their numbers. @param {any} status as `redoubt status` says @returns {Components} */
export function componentsOf(status) {
  const names = new Map();
  for (const { name, pid } of status.processes)
    names.set(pid, name.replace(/[-/]?(worker-)?\d+$/, "").replace(/-\d+\/worker$/, " worker"));
  for (const node of status.nodes)
    for (const server of node.servers) if (server.pid) names.set(server.pid, server.component);
  return names;
}

/**
 * All processes there are, by component. A process that is not named belongs to the nearest one above it that is: Postgres works
 * in children of the process that is known.
 * @param {Components} components
 * @returns {Map<number, { component: string, cpuMicroseconds: number }>} by pid, with CPU time so far
 */
export function cpuOf(components) {
  const stats = new Map();
  for (const name of readdirSync("/proc")) {
    const stat = /^\d+$/.test(name) ? statOf(name) : undefined;
    if (stat) stats.set(Number(name), stat);
  }
  const found = new Map();
  for (const [pid, stat] of stats) {
    let above = pid;
    while (above > 1 && !components.has(above)) above = stats.get(above)?.parent ?? 0;
    const component = components.get(above);
    if (component !== undefined) found.set(pid, { component, cpuMicroseconds: stat.cpuMicroseconds });
  }
  return found;
}

/**
 * CPU time between two moments. What a process that ended meanwhile has cost since the first is not known and left out.
 * @param {ReturnType<typeof cpuOf>} before
 * @param {ReturnType<typeof cpuOf>} after
 * @returns {Record<string, number>} microseconds by component
 */
export function cpuBetween(before, after) {
  /** @type {Record<string, number>} */
  const spent = {};
  for (const [pid, { component, cpuMicroseconds: now }] of after)
    spent[component] = (spent[component] ?? 0) + now - (before.get(pid)?.cpuMicroseconds ?? 0);
  return spent;
}

/** @param {string} path @param {RegExp} pattern with one number @returns {number} the sum of all there are; 0 when the process has ended */
function numbersIn(path, pattern) {
  try {
    return [...readFileSync(path, "latin1").matchAll(pattern)].reduce((total, [, value]) => total + Number(value), 0);
  } catch {
    return 0;
  }
}

/**
 * Memory in bytes, by component: `proportional` counts pages that processes share once in all (PSS), `resident` once for each of them (RSS).
 * `anonymous` is the part of the PSS that no file backs.
 * @param {Components} components
 */
export function memoryOf(components) {
  /** @type {Record<"proportional" | "resident" | "anonymous", Record<string, number>>} */
  const memory = { proportional: {}, resident: {}, anonymous: {} };
  for (const [pid, { component }] of cpuOf(components)) {
    const path = `/proc/${pid}/smaps_rollup`;
    const add = (/** @type {Record<string, number>} */ to, /** @type {RegExp} */ pattern) => {
      to[component] = (to[component] ?? 0) + 1_024 * numbersIn(path, pattern);
    };
    add(memory.proportional, /^Pss: +(\d+) kB/gm);
    add(memory.anonymous, /^Pss_Anon: +(\d+) kB/gm);
    add(memory.resident, /^Rss: +(\d+) kB/gm);
  }
  return memory;
}

/** As a crash would. All are stopped first, so that none reacts to the death of another. @param {Components} components */
export async function killAll(components) {
  const pids = new Set();
  for (const signal of ["SIGSTOP", "SIGKILL"])
    for (const pid of cpuOf(components).keys())
      try {
        process.kill(pid, signal);
        pids.add(pid);
      } catch (error) {
        if (/** @type {NodeJS.ErrnoException} */ (error).code !== "ESRCH") throw error;
      }
  // In a container without an init process, they remain as zombies.
  const deadline = performance.now() + EXIT_WAIT_MS;
  while ([...pids].some(statOf) && performance.now() < deadline) await pause(50);
}

/** How often all their threads have gone to sleep so far, and been woken. @param {Components} components */
export function switchesOf(components) {
  let switches = 0;
  for (const pid of cpuOf(components).keys())
    for (const thread of threadsOf(pid))
      switches += numbersIn(`/proc/${pid}/task/${thread}/status`, /^voluntary_ctxt_switches:\s+(\d+)/gm);
  return switches;
}

/** @param {number} pid @returns {string[]} */
function threadsOf(pid) {
  try {
    return readdirSync(`/proc/${pid}/task`);
  } catch {
    return [];
  }
}
