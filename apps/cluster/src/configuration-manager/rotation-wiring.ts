/** Connects the rotation of secrets to the other parts of the manager. */
import { lostWithout } from "./replication/degrees/node-loss.ts";
import type { Manager } from "./manager.ts";
import { restartProblemOf } from "./cluster/rejuvenation/restart-check.ts";
import { Rotation } from "./cluster/rotation/rotation.ts";
import type { ApiParts } from "./router.ts";
import type { MemoryFile } from "./storage/memory.ts";

const STEP_MS = 1_000;

export function rotationOf(manager: Manager, memory: MemoryFile): Rotation {
  const { server, cluster, nodes, registry, agents, joining, membership } = manager;
  const { server: name, node, component } = server.environment;
  return new Rotation({
    server,
    cluster,
    memory,
    nodes,
    registry,
    agents,
    lostWithout: (down) => lostWithout(manager, down),
    lockOut: (down) => joining.lockOut(down),
    withdrawInvitations: () => joining.withdrawInvitations(),
    restartProblem: () => restartProblemOf(manager, { name, component, node }, memory.value.applications?.known),
    restartManager: () => membership.replace(name),
    clients: async () =>
      (await manager.clients.list()).filter(({ revokedAt }) => revokedAt === null).map(({ client }) => client),
    hasAlertWebhooks: async () => (await manager.alerts.list(null)).some(({ channel }) => channel === "webhook"),
  });
}

/** To be called once the manager's records are loaded. */
export function runRotations({ server, rotation, joining }: Manager, { audit, people, tokens }: ApiParts): void {
  const revokeTokens = async (): Promise<void> => {
    joining.withdrawInvitations();
    for (const { name, state } of await tokens.list()) if (state === "active") await tokens.revoke(name);
  };
  server.regularly(
    () => void rotation.step({ audit, revokeLogins: () => people.revokeLogins(), revokeTokens }),
    STEP_MS,
  );
}
