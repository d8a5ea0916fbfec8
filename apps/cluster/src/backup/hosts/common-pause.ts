/**
 * One moment on several hosts, shown without comparing clocks (ADR 0025). The work starts after every agent has acknowledged
 * its pause. After the work, every agent confirms that its pause has lasted. So all servers stood still during the work.
 */
import { setTimeout as pause } from "node:timers/promises";
import { messageOf } from "../../archive/file-errors.ts";
import { PAUSE_ATTEMPTS_MAX, PAUSE_MS_MAX } from "../../archive/pause.ts";
import { RefusedError } from "../../runtime/command-errors.ts";
import { listProblems } from "../verify.ts";
import type { RemoteNode } from "./remote-node.ts";

/** With `--allow-degraded`, a node that has spoiled this many attempts is left out. */
const SPOILED_MAX = 2;

export interface PauseOrder {
  readonly nodes: readonly RemoteNode[];
  readonly allowsDegraded: boolean;
  readonly print: (line: string) => void;
  readonly interrupted: AbortSignal;
  /** How long the servers run between two attempts. */
  readonly restMs?: number | undefined;
}

type Failures = Map<RemoteNode, unknown>;

/** Waits for all of them, whatever fails. */
async function askEach(nodes: readonly RemoteNode[], ask: (node: RemoteNode) => Promise<void>): Promise<Failures> {
  const results = await Promise.allSettled(nodes.map(ask));
  return new Map(
    nodes.flatMap((node, index) => {
      const result = results[index];
      return result?.status === "rejected" ? [[node, node.blame(result.reason)] as const] : [];
    }),
  );
}

async function attempt(nodes: readonly RemoteNode[], round: number, work: () => Promise<void>) {
  const startedAt = performance.now();
  const resumeAll = (): Promise<Failures> => askEach(nodes, (node) => node.resume(round));
  let unpaused: Failures;
  try {
    unpaused = await askEach(nodes, (node) => node.pause(round));
    if (unpaused.size === 0) await work();
  } catch (error) {
    await resumeAll().catch(() => undefined);
    throw error;
  }
  const wasLate = performance.now() - startedAt >= PAUSE_MS_MAX;
  const broken = await resumeAll();
  // The others' pauses end early because of the node that kept them waiting, or because the work took too long.
  const failures = unpaused.size > 0 ? unpaused : broken;
  return { failures, areToBlame: unpaused.size > 0 || !wasLate, stillMs: performance.now() - startedAt };
}

/**
 * Does the work while the servers of all nodes that take part are paused, and repeats it until that is confirmed.
 * @returns an upper bound for the length of the pause, in milliseconds
 */
export async function inCommonPause(order: PauseOrder, work: () => Promise<void>): Promise<number> {
  const { allowsDegraded, print, interrupted, restMs = PAUSE_MS_MAX } = order;
  const spoiled = new Map<RemoteNode, number>();
  const takingPart = (): RemoteNode[] => order.nodes.filter(({ problem }) => problem === undefined);
  for (let round = 1; ; round++) {
    const { failures, areToBlame, stillMs } = await attempt(takingPart(), round, work);
    if (failures.size === 0) return stillMs;
    const problems = areToBlame
      ? [...failures.values()].map(messageOf)
      : ["the manager or its databases were too slow"];
    if (round === PAUSE_ATTEMPTS_MAX)
      throw new RefusedError(
        `no backup was written, because the hosts did not stand still together in ${round} attempts. In the last one:${listProblems(problems)}`,
      );
    print(`the snapshot is repeated: ${problems.join("; ")}`);
    for (const [node, error] of areToBlame && allowsDegraded ? failures : []) {
      spoiled.set(node, (spoiled.get(node) ?? 0) + 1);
      if (spoiled.get(node) === SPOILED_MAX) node.leaveOut(error);
    }
    // The servers are not paused again for a host that has died.
    await Promise.all([pause(restMs, undefined, { signal: interrupted }), ...takingPart().map((node) => node.check())]);
  }
}
