/** Connects rejuvenation to the other parts of the manager. */
import type { Manager } from "./manager.ts";
import { AgentRenewal } from "./cluster/rejuvenation/agent-renewal.ts";
import { Rejuvenation, REJUVENATION_PERIOD_MS } from "./cluster/rejuvenation/rejuvenation.ts";
import { restartProblemOf } from "./cluster/rejuvenation/restart-check.ts";
import type { MemoryFile } from "./storage/memory.ts";

export function rejuvenationOf(manager: Manager, memory: MemoryFile): Rejuvenation {
  const { server, cluster, membership, registry, degrees, admission } = manager;
  const periodMs = (): number => Number(cluster.settings.rejuvenationMs ?? REJUVENATION_PERIOD_MS);
  return new Rejuvenation({
    self: server.environment.server,
    log: server.log,
    memory,
    membership,
    registry,
    degrees,
    admission,
    agents: new AgentRenewal({ registry, periodMs, send: (node, order) => server.send(node, order) }),
    periodMs,
    isPaused: () => manager.configuration.rollout.isRestarting,
    restartProblem: (target) => restartProblemOf(manager, target, memory.value.applications?.known),
  });
}
