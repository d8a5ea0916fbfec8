/** Opens Node's inspector in a process of a test's or a benchmark's cluster. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { isFree } from "../../setup/ports.mjs";
import { until } from "../until.mjs";
import { evaluate, INSPECTOR_LIMIT_MS } from "./session.mjs";

/** @typedef {{ readonly name: string, readonly pid: number }} Inspected */

const PORT = 9_229;

/**
 * SIGUSR1 opens the inspector. Its address is taken from the server's own log, so no other process can be reached.
 * @param {string} data @param {string} server @param {() => unknown} signal
 * @returns {Promise<string>}
 */
export async function inspectorOf(data, server, signal) {
  const log = () => readFileSync(join(data, "logs", `${server}.log`), "utf8");
  // A busy process closes its inspector some time after the client has left.
  await until(`port ${PORT} is free`, INSPECTOR_LIMIT_MS, () => isFree("127.0.0.1", PORT));
  const earlier = log().length;
  await signal();
  return until(
    `the inspector of ${server}`,
    INSPECTOR_LIMIT_MS,
    async () => /Debugger listening on (ws:\/\/127\.0\.0\.1:\S+)/.exec(log().slice(earlier))?.[1],
  );
}

/**
 * Has the process collect all its garbage first.
 * @param {string} data @param {Inspected} inspected @param {string} expression whose value is a number
 */
export async function evaluateCollected(data, { name, pid }, expression) {
  const url = await inspectorOf(data, name, () => process.kill(pid, "SIGUSR1"));
  return Number(await evaluate(url, expression, ["HeapProfiler.collectGarbage"]));
}
