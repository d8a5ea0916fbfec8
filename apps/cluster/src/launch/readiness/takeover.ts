/** Lets a start end with a cluster that tolerates its faults, so that `redoubt status --check` can follow at once. */
import { setTimeout as pause } from "node:timers/promises";
import type { RunningCluster } from "../running-cluster.ts";

/** A server that is copying data may take far longer, and the cluster serves meanwhile. */
const LIMIT_MS = 15_000;
const POLL_MS = 250;

/** Warns about the running servers that are still not ready to take over. */
export async function awaitTakeoverReadiness(
  running: Pick<RunningCluster, "status">,
  print: (line: string) => void,
  interrupted: AbortSignal,
): Promise<void> {
  const deadline = performance.now() + LIMIT_MS;
  for (; ; await pause(POLL_MS)) {
    interrupted.throwIfAborted();
    const status = await running.status().catch(() => undefined);
    const late = status?.nodes.flatMap(({ servers }) => servers.filter(({ unready }) => unready !== undefined)) ?? [];
    if (late.length > 0 && performance.now() < deadline) continue;
    for (const { name, unready } of late) print(`warning: ${name} is not ready to take over: ${unready}`);
    return;
  }
}
