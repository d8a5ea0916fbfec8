/** Connects the cluster settings to the parts of the manager that use them. */
import { submitFlags } from "../runtime/calls/setting-operations.ts";
import type { AuditTrail } from "./api/actor.ts";
import { RemotePort } from "./cluster/remote/remote-port.ts";
import { ClusterSettings } from "./cluster/settings/cluster-settings.ts";
import { checkOnHosts } from "./cluster/settings/host-checks.ts";
import { Rollout } from "./cluster/settings/rollout.ts";
import { takeFlags } from "./cluster/settings/submitted-flags.ts";
import type { MemoryPart } from "./storage/memory.ts";
import type { BaseParts } from "./links/base-parts.ts";
import type { JobRunner } from "./cluster/jobs/runner.ts";
import type { DisruptionGate } from "./membership/disruption-gate.ts";
import type { NodeRecords } from "./cluster/nodes/node-records.ts";
import type { Agents } from "./cluster/nodes/agents.ts";
import type { ConsoleAddress } from "./alerts/senders/console-address.ts";
import type { RestartCheck } from "./cluster/rejuvenation/restart-check.ts";

interface Parts extends BaseParts<"server" | "cluster" | "membership" | "registry" | "regulator"> {
  readonly memory: MemoryPart<"settings">;
  readonly jobs: JobRunner;
  readonly gate: DisruptionGate;
  readonly nodes: NodeRecords;
  readonly agents: Agents;
  readonly consoleAddress: ConsoleAddress;
  readonly restartProblem: RestartCheck;
}

export interface Configuration {
  readonly settings: ClusterSettings;
  readonly rollout: Rollout;
  readonly remotePort: RemotePort;
  /** To be called once changes can be audited. */
  start(audit: AuditTrail): void;
}

export function configurationOf(manager: Parts): Configuration {
  const { server, cluster, membership, nodes, agents } = manager;
  const remotePort = new RemotePort(server.environment.server, () => cluster.remote);
  const rollout = new Rollout(manager);
  const settings = new ClusterSettings({
    data: server.environment.data,
    cluster,
    memory: manager.memory,
    membership,
    check: (after) => checkOnHosts(manager, cluster, after),
    pending: () => [...rollout.pending, ...remotePort.pending],
    onChanged() {
      rollout.begin();
      manager.regulator.configure();
      manager.consoleAddress.settingsChanged();
      remotePort.settingsChanged();
    },
  });
  return {
    settings,
    rollout,
    remotePort,
    start(audit) {
      agents.answer(submitFlags, (flags, node) => takeFlags({ cluster, settings, nodes, audit }, flags, node));
      rollout.jobs.open();
    },
  };
}
