/** Watches the cluster of a `redoubt up` that stays in the foreground, so that the command exits when the cluster is gone. */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { setInterval } from "node:timers/promises";
import { isRunning } from "./data-folder.ts";

const POLL_MS = 500;
/** An agent that another agent is restarting comes back within this many polls. */
const DEAD_POLLS = 6;

/**
 * `stopped`: by another command, which leaves the `ending` file for longer than one poll. `died`: no node agent is left, so nothing
 * restarts any process.
 */
export async function watchCluster(
  folder: string,
  signal: AbortSignal,
  pollMs = POLL_MS,
): Promise<"stopped" | "died" | "interrupted"> {
  const data = resolve(folder);
  const run = join(data, "run");
  let deadPolls = 0;
  try {
    for await (const _ of setInterval(pollMs, undefined, { signal })) {
      if (!existsSync(run) || existsSync(join(run, "ending"))) return "stopped";
      deadPolls = isRunning(data) ? 0 : deadPolls + 1;
      if (deadPolls >= DEAD_POLLS) return "died";
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  return "interrupted";
}
