/** Constructs the subjects that watch all others: health, monitoring, the status, the regulator's events and drills. */
import { existsSync } from "node:fs";
import type { Alerts } from "./alerts/delivery/alerts.ts";
import type { Application } from "./application-wiring.ts";
import type { Base } from "./base-wiring.ts";
import { LongActions } from "./cluster/jobs/long-actions.ts";
import { withTasks } from "./cluster/jobs/task-actions.ts";
import { drillRunsOf, drillToolsOf } from "./drills-wiring.ts";
import { Failures } from "./overview/health/failures.ts";
import { HealthHistory } from "./overview/health/health-history.ts";
import { StorageEvents } from "./overview/health/storage-events.ts";
import { StorageMarks } from "./overview/health/storage-marks.ts";
import { Monitoring } from "./overview/monitoring/monitoring.ts";
import { ClusterView } from "./overview/summary/cluster-view.ts";
import { FactIntake } from "./quarantine/intake/facts.ts";
import { writersOf } from "./quarantine/intake/writers.ts";
import type { Replication } from "./replication-wiring.ts";
import type { Security } from "./security-wiring.ts";

export type Overview = ReturnType<typeof overviewOf>;

export function overviewOf(
  base: Base,
  replication: Replication,
  application: Application,
  security: Security,
  alerts: Alerts,
) {
  const { server, cluster, contract, database, guards, memory, feed, incidents, jobs, consoleAddress } = base;
  const { nodes, registry, membership, regulator, traffic } = base;
  const { degrees, advice, moves, holders, rejuvenation, configuration } = replication;
  const { applications } = application;
  const { retention, backups } = application.storedData;
  const { convictions, detectors, signatures } = security;
  const longActions = new LongActions({
    running: () => withTasks([...jobs.actions, ...applications.actions], registry.servers),
    nodeOf: (name) => registry.server(name)?.node ?? registry.node(name)?.name,
  });
  const monitoring = new Monitoring(
    {
      server,
      cluster,
      database,
      guards,
      feed,
      incidents,
      jobs,
      consoleAddress,
      nodes,
      registry,
      membership,
      regulator,
      degrees,
      rejuvenation,
      configuration,
      applications,
      retention,
      convictions,
      detectors,
      alerts,
      longActions,
    },
    memory,
  );
  const view = new ClusterView(
    {
      server,
      cluster,
      contract,
      database,
      nodes,
      registry,
      membership,
      regulator,
      traffic,
      degrees,
      moves,
      holders,
      convictions,
      signatures,
      monitoring,
      longActions,
    },
    backups,
  );
  const drills = drillRunsOf(base, drillToolsOf(base, replication, applications, security, view));
  const failures = new Failures({
    database,
    isExpected: () => drills.isRunning || existsSync(server.layout.ending),
    onCounted: () => advice.evaluateSoon(),
    onFailure: (name, cause) => monitoring.service.failed(name, cause, performance.now()),
  });
  return {
    monitoring,
    view,
    drills,
    failures,
    facts: factIntakeOf(base, security, failures),
    history: new HealthHistory({ self: server.environment.server, database, registry, log: server.log }),
    storage: new StorageEvents(feed, incidents, (name) => membership.nodeOf(name) ?? ""),
    marks: new StorageMarks(),
  };
}

function factIntakeOf(base: Base, { quarantine, isolation, convictions }: Security, failures: Failures): FactIntake {
  const { database, feed, incidents, regulator, membership, registry, state, server } = base;
  return new FactIntake({
    database,
    feed,
    incidents,
    regulator,
    nodeOf: (name) => membership.nodeOf(name),
    titleOf: (operation, payload) => quarantine.titleOf(operation, payload),
    severityOf: (reason) => quarantine.twoPersonRule.severityOf(reason),
    writersOf: (objects) => writersOf(state, objects),
    discard: (name, incarnation, because) => {
      isolation.discard(name, incarnation, because);
      failures.discarded(registry.server(name), incarnation);
    },
    misbehaved: (fact) => convictions.take(fact),
    onFailure: (error) =>
      server.log.error(
        { error: error instanceof Error ? error.stack : error },
        "the regulator's events could not be recorded; retrying",
      ),
  });
}
