/** Lets a start end with a cluster that tolerates its faults, so that `redoubt status --check` can follow at once. */
import { setTimeout as pause } from "node:timers/promises";
import { describeTask, tasksOf } from "@redoubt/shared";
import type { RunningCluster } from "../running-cluster.ts";

/** A server that is copying data may take far longer, and the cluster serves meanwhile. */
const LIMIT_MS = 15_000;
const POLL_MS = 250;

/** Warns about the running servers that are still not ready to take over. */
export async function awaitTakeoverReadiness(
  running: Pick<RunningCluster, "status" | "watchProgress">,
  print: (line: string) => void,
  interrupted: AbortSignal,
): Promise<void> {
  const progress = running.watchProgress(print);
  for (let deadline = performance.now() + LIMIT_MS; ; await pause(POLL_MS)) {
    interrupted.throwIfAborted();
    const status = await running.status().catch(() => undefined);
    const late = status?.nodes.flatMap(({ servers }) => servers.filter(({ unready }) => unready !== undefined)) ?? [];
    const replays = tasksOf(status?.actions).filter(({ task }) => task === "replay");
    // A regulator may be ready before it has needed a replica.
    const lacksQuorum = Object.values(status?.degrees ?? {}).some(({ live, quorum }) => live < quorum);
    if ((await progress.poll(performance.now())) && lacksQuorum) deadline = performance.now() + LIMIT_MS;
    if ((late.length + replays.length > 0 || lacksQuorum || !status) && performance.now() < deadline) continue;
    for (const { name, unready } of late) print(`warning: ${name} is not ready to take over: ${unready}`);
    for (const replay of replays) print(`warning: ${describeTask(replay)}; follow it with: redoubt status`);
    return;
  }
}
