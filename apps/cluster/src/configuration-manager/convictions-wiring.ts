/**
 * Replaces replicas and acceptance test servers that are caught lying (docs/security/isolation.md).
 *
 *   accusation ──▶ conviction ──▶ waiting ──▶ isolating ──▶ rejoining ──▶ replaced
 *
 * Everything is in the manager's memory file before it takes effect, so the next manager continues from there.
 */
import { existsSync } from "node:fs";
import { inStep } from "../runtime/in-step.ts";
import { restartProblemOf } from "./cluster/rejuvenation/restart-check.ts";
import { RestartGuard } from "./cluster/rejuvenation/restart-guard.ts";
import type { Manager } from "./manager.ts";
import type { MemoryFile } from "./storage/memory.ts";
import { Convictions } from "./incidents/convictions/convictions.ts";

const STEP_MS = 500;

/** Call this after the rest of the manager is constructed. */
export function convictionsOf(manager: Manager, memory: MemoryFile): Convictions {
  const { server, cluster, database, feed, incidents, registry, membership, regulator, degrees } = manager;
  const { layout, log } = server;
  const guard = new RestartGuard((target) => restartProblemOf(manager, target, memory.value.applications?.known));
  const convictions = new Convictions({
    memory,
    database,
    feed,
    incidents,
    registry,
    membership,
    regulator,
    isolation: manager.isolation,
    state: manager.state,
    acceptanceFaultsTolerated: Number(cluster.settings.acceptanceFaultsTolerated ?? 0),
    now: Date.now,
    hasArchive: (id) => manager.isolation.hasArchive(id),
    otherWork() {
      if (degrees.isChanging) return "servers are being added, removed or moved";
      if (manager.rejuvenation.isReplacing) return "a server is being rejuvenated";
      return manager.storedData.backups.isRunning ? "a backup is running" : undefined;
    },
    async restartProblem(target) {
      await guard.review([target]);
      return guard.problemOf(target.name);
    },
  });
  const step = (): void => {
    if (convictions.isIdle || existsSync(layout.ending)) return;
    convictions.step().catch((error: unknown) => {
      log.warn({ error: error instanceof Error ? error.message : error }, "a replacement step failed; retrying");
    });
  };
  const stop = inStep(step, STEP_MS);
  server.onStop(async () => stop());
  return convictions;
}
