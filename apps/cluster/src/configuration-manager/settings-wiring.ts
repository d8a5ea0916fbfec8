/** Connects the cluster settings to the parts of the manager that use them. */
import { messageOf } from "../archive/file-errors.ts";
import { submitFlags } from "../runtime/calls/setting-operations.ts";
import type { AuditTrail } from "./api/actor.ts";
import type { Manager } from "./manager.ts";
import { restartProblemOf } from "./cluster/rejuvenation/restart-check.ts";
import { RemotePort } from "./cluster/remote/remote-port.ts";
import { ClusterSettings } from "./cluster/settings/cluster-settings.ts";
import { checkOnHosts } from "./cluster/settings/host-checks.ts";
import { Rollout } from "./cluster/settings/rollout.ts";
import { takeFlags } from "./cluster/settings/submitted-flags.ts";
import type { MemoryFile } from "./storage/memory.ts";

const STEP_MS = 1_000;

export interface Configuration {
  readonly settings: ClusterSettings;
  readonly rollout: Rollout;
  readonly remotePort: RemotePort;
  /** To be called once changes can be audited. */
  start(audit: AuditTrail): void;
}

export function configurationOf(manager: Manager, memory: MemoryFile): Configuration {
  const { server, cluster, membership, registry, degrees, nodes, agents } = manager;
  const remotePort = new RemotePort(server.environment.server, () => cluster.remote);
  const rollout = new Rollout({
    memory,
    membership,
    registry,
    degrees,
    isBusy: () => degrees.isChanging || manager.rejuvenation.isReplacing,
    restartProblem: (target) => restartProblemOf(manager, target, memory.value.applications?.known),
  });
  const settings = new ClusterSettings({
    data: server.environment.data,
    cluster,
    memory,
    membership,
    check: (after) => checkOnHosts(manager, cluster, after),
    pending: () => [...rollout.pending, ...remotePort.pending],
    onChanged() {
      manager.regulator.configure();
      manager.consoleAddress.settingsChanged();
      remotePort.settingsChanged();
    },
  });
  let isStepping = false;
  const step = async (): Promise<void> => {
    if (isStepping) return;
    isStepping = true;
    await rollout.step().catch((error: unknown) => server.log.warn({ error: messageOf(error) }, "a restart failed"));
    isStepping = false;
  };
  return {
    settings,
    rollout,
    remotePort,
    start(audit) {
      agents.answer(submitFlags, (flags, node) => takeFlags({ cluster, settings, nodes, audit }, flags, node));
      server.regularly(() => void step(), STEP_MS);
    },
  };
}
