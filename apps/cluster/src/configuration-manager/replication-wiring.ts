/** Constructs the subjects that admit nodes, and place, restart and remove servers. */

import { submitFlags } from "../runtime/calls/setting-operations.ts";
import type { AuditTrail } from "./api/actor.ts";
import type { Base } from "./base-wiring.ts";
import { podsOf } from "./cluster/kubernetes/pods-wiring.ts";
import { Joining } from "./cluster/nodes/joining.ts";
import { Rejuvenation } from "./cluster/rejuvenation/rejuvenation.ts";
import { type RestartCheck, restartProblemOf } from "./cluster/rejuvenation/restart-check.ts";
import { RemotePort } from "./cluster/remote/remote-port.ts";
import { ProcessControl } from "./cluster/servers/process-control.ts";
import { Servers } from "./cluster/servers/servers.ts";
import { ClusterSettings } from "./cluster/settings/cluster-settings.ts";
import { checkOnHosts } from "./cluster/settings/host-checks.ts";
import { Rollout } from "./cluster/settings/rollout.ts";
import { takeFlags } from "./cluster/settings/submitted-flags.ts";
import { LeaseHolders } from "./links/lease-holders.ts";
import { DisruptionGate } from "./membership/disruption-gate.ts";
import type { Monitoring } from "./overview/monitoring/monitoring.ts";
import { DegreeAdvice } from "./replication/degrees/degree-advice.ts";
import { Degrees } from "./replication/degrees/degrees.ts";
import { MemberAdmission } from "./replication/degrees/member-admission.ts";
import { lostWithout } from "./replication/degrees/node-loss.ts";
import { Moves } from "./replication/placement/moves.ts";

export type Replication = ReturnType<typeof replicationOf>;

export function replicationOf(base: Base, monitoring: () => Pick<Monitoring, "health">) {
  const { server, cluster, database, memory, certificates, feed, incidents, jobs } = base;
  const { nodes, agents, registry, membership, regulator, state } = base;
  const restartProblem: RestartCheck = (target) =>
    restartProblemOf({ server, cluster, registry, memory, nodes, agents, monitoring: monitoring() }, target);
  const gate: DisruptionGate = new DisruptionGate({ cluster, memory, membership, registry, degrees: () => degrees });
  const joining = new Joining({ server, cluster, registry, membership, nodes, certificates, incidents }, memory);
  const pods = podsOf({ server, cluster, registry, membership, nodes, incidents, joining, gate });
  const admission = new MemberAdmission({ server, membership, registry, regulator, state });
  const moves = new Moves({
    cluster,
    memory,
    registry,
    membership,
    regulator,
    state,
    nodes,
    incidents,
    jobs,
    joining,
    gate,
  });
  const degrees = new Degrees({
    cluster,
    database,
    feed,
    registry,
    membership,
    incidents,
    jobs,
    pods,
    admission,
    gate,
  });
  const rejuvenation = new Rejuvenation({
    server,
    cluster,
    memory,
    membership,
    registry,
    jobs,
    degrees,
    admission,
    gate,
    restartProblem,
  });
  return {
    gate,
    joining,
    pods,
    admission,
    moves,
    degrees,
    rejuvenation,
    restartProblem,
    lostWithout: (names: readonly string[]): string | null => lostWithout({ membership, degrees }, names),
    control: new ProcessControl({ server, memory, membership, registry, certificates, regulator }),
    holders: new LeaseHolders(state, () => registry.of("state-replica").some(({ unready }) => unready)),
    advice: new DegreeAdvice({ cluster, database, degrees, incidents, log: server.log }),
    servers: new Servers({ server, registry, membership, nodes, agents, gate, rejuvenation }),
    configuration: configurationOf(base, gate, restartProblem),
  };
}

function configurationOf(base: Base, gate: DisruptionGate, restartProblem: RestartCheck) {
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
    /** To be called once changes can be audited. */
    start(audit: AuditTrail): void {
      agents.answer(submitFlags, (flags, node) => takeFlags({ cluster, settings, nodes, audit }, flags, node));
      rollout.jobs.open();
    },
  };
}
