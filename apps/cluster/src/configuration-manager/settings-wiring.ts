/** Connects the cluster settings to the parts of the manager that use them. */
import { submitFlags } from "../runtime/calls/setting-operations.ts";
import type { AuditTrail } from "./api/actor.ts";
import { RemotePort } from "./cluster/remote/remote-port.ts";
import { ClusterSettings } from "./cluster/settings/cluster-settings.ts";
import { checkOnHosts } from "./cluster/settings/host-checks.ts";
import { Rollout } from "./cluster/settings/rollout.ts";
import { takeFlags } from "./cluster/settings/submitted-flags.ts";
import type { DisruptionGate } from "./membership/disruption-gate.ts";
import type { RestartCheck } from "./cluster/rejuvenation/restart-check.ts";
import type { Base } from "./base-wiring.ts";

export interface Configuration {
  readonly settings: ClusterSettings;
  readonly rollout: Rollout;
  readonly remotePort: RemotePort;
  /** To be called once changes can be audited. */
  start(audit: AuditTrail): void;
}

export function configurationOf(base: Base, gate: DisruptionGate, restartProblem: RestartCheck): Configuration {
  const { server, cluster, memory, jobs, nodes, agents, registry, membership, regulator, consoleAddress } = base;
  const remotePort = new RemotePort(server.environment.server, () => cluster.remote);
  const rollout = new Rollout({ memory, jobs, membership, registry, gate, restartProblem });
  const settings = new ClusterSettings({
    data: server.environment.data,
    cluster,
    memory,
    membership,
    check: (after) => checkOnHosts({ server, registry, membership, nodes, agents }, cluster, after),
    pending: () => [...rollout.pending, ...remotePort.pending],
    onChanged() {
      rollout.begin();
      regulator.configure();
      consoleAddress.settingsChanged();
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
