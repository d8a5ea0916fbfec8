/** Connects backups, retention, history, journal reports and the removal of spare data to the rest of the manager. */

import { existsSync } from "node:fs";
import { NODE_REMOVED } from "@redoubt/protocol";
import { messageOf } from "../archive/file-errors.ts";
import { singleFlight } from "../runtime/async/promises.ts";
import { idempotencyWindowOf } from "../runtime/configuration/idempotency-window.ts";
import { Verifications } from "./application/data-export/verifications.ts";
import { HistoryChecks } from "./application/history/checks.ts";
import { HistoryReader } from "./application/history/reader.ts";
import { Timeline } from "./application/history/timeline.ts";
import type { Repairs } from "./application/repairs/repairs.ts";
import type { ApplicationVersions } from "./application/versions/application-versions.ts";
import type { Base } from "./base-wiring.ts";
import type { BackupRelay } from "./cluster/backups/backup-relay.ts";
import { Backups } from "./cluster/backups/backups.ts";
import { JournalReports } from "./cluster/backups/journal-reports.ts";
import { SpareData, type StoringComponent } from "./cluster/backups/spare-data.ts";
import { Copies, type CopiesParts } from "./cluster/retention/copies/copies.ts";
import { Holds } from "./cluster/retention/holds/holds.ts";
import { pruneRecords } from "./cluster/retention/pruning.ts";
import { Retention } from "./cluster/retention/retention.ts";
import type { Effects } from "./effects/effects.ts";
import { holdsHistory } from "./membership/history-holders.ts";
import { lacksHistory } from "./membership/views.ts";
import type { Replication } from "./replication-wiring.ts";

const REFRESH_MS = 1_000;
const SWEEP_MS = 5_000;
const GROWTH_MS = 60_000;
const PRUNE_MS = 3_600_000;
/** A cluster that does not serve after this long is backed up anyway. */
const START_SECONDS = 120;

interface Parts {
  readonly applications: ApplicationVersions;
  readonly effects: Effects;
  readonly isServing: () => boolean;
  readonly repairs: CopiesParts["repairs"];
  readonly mailbox: CopiesParts["mailbox"];
  readonly removed: Repairs["removedBy"];
}

export type StoredDataSubjects = ReturnType<typeof storedDataOf>;

export function storedDataOf(
  base: Base,
  { degrees, admission }: Replication,
  { applications, effects, isServing, removed, repairs, mailbox }: Parts,
) {
  const { server, cluster, database, feed, memory, incidents, jobs, traffic } = base;
  const { nodes, agents, registry, membership, regulator, state } = base;
  const { log, layout, environment } = server;
  const { data } = environment;
  const reports = new JournalReports({ memory, registry, state, degrees, regulator });
  const mayStart = (): boolean => !existsSync(layout.ending) && (isServing() || process.uptime() > START_SECONDS);
  const backups = new Backups({ data, cluster, incidents, jobs, mayStart });
  const hasTraffic = (): boolean => traffic.current.requestsPerSecond > 0;
  const history = new HistoryReader({
    state,
    hasTraffic,
    onMismatch: (replica, what) =>
      void incidents.report({
        key: `false-history:${replica}`,
        kind: "false-history",
        title: `${replica} sent history that the masters did not verify`,
        severity: "critical",
        subject: replica,
        text: `${what} does not match its digest, so another replica was asked; its copy is corrupt, or it lies`,
        evidence: { what },
      }),
  });
  const timeline = new Timeline(history, memory.value.restores);
  const checks = new HistoryChecks({
    history,
    values: (prefix, at) => history.pagesAt(prefix, at),
    applications,
    database,
    log,
    jobs,
    removed,
  });
  const verifications = new Verifications({
    state,
    history,
    applications,
    bundles: layout.applications,
    jobs,
    log,
    isDeploying: () => applications.actions.length > 0,
    hasTraffic,
  });
  const copies = new Copies({ database, registry, state, regulator, agents, applications, repairs, mailbox });
  const holds = new Holds({ database, incidents, effects, copies, windowMs: idempotencyWindowOf(cluster.settings) });
  const retention = new Retention(
    { server, cluster, database, registry, state, nodes, agents, holds },
    () => history.holds,
  );
  const spares = new SpareData({
    data,
    log,
    nodeOf: (name) => membership.find(name)?.node,
    isSettled: async (component) =>
      areComplete(base, reports, component) && (await admission.waitsFor(component)) === undefined,
    isBusy: () => jobs.active("degree-change", "moves", "backup").length > 0 || existsSync(layout.ending),
  });
  const relay: BackupRelay = {
    agents,
    memoryText: () => JSON.stringify(memory.value),
    takeRun: (record) => backups.takeRun(record),
  };
  /** Returns a function that runs the work now. */
  const repeat = (failure: string, periodMs: number, work: () => Promise<void>): (() => unknown) => {
    const run = singleFlight(work, (error) => log.warn({ error: messageOf(error) }, failure));
    server.regularly(run, periodMs);
    return run;
  };
  /** To be called once the degrees have been read from the database. */
  const open = async (): Promise<void> => {
    checks.jobs.open();
    verifications.jobs.open();
    await retention.open();
    repeat("the retention horizon could not be moved", REFRESH_MS, () => retention.moveHorizon());
    repeat("the holds could not be read", SWEEP_MS, () => retention.watchHolds());
    repeat("dropped segments could not be archived", SWEEP_MS, () => retention.archive());
    repeat("values from before the horizon could not be erased", SWEEP_MS, async () => {
      if (retention.horizon) await copies.eraseBefore(retention.horizon);
    });
    repeat("the growth of the disks could not be read", GROWTH_MS, () => retention.measureGrowth());
    retention.measureGrowth().catch(() => undefined);
    repeat("journal reports could not be saved", REFRESH_MS, () => reports.refresh(performance.now()));
    repeat("the data of a removed server could not be deleted", SWEEP_MS, () => spares.sweep());
    const since = Math.max(memory.value.erasesDeletionsSince ?? cluster.startedAt, ...(memory.value.restores ?? []));
    repeat("old records could not be deleted", PRUNE_MS, () => pruneRecords({ database, feed, holds }, since))();
    void closeIncidentsOfFormerNodes(base).catch(() => undefined);
  };
  return { backups, retention, holds, copies, history, timeline, checks, verifications, relay, open };
}

/** A cluster that was restored onto one machine has the incidents of the original's hosts, which never come up again. */
async function closeIncidentsOfFormerNodes({ incidents, nodes }: Base): Promise<void> {
  for (const { key, subject } of await incidents.openOfKind("node-down"))
    if (key === `node-down:${subject}` && !nodes.get(subject)) await incidents.close(key, NODE_REMOVED);
}

function areComplete({ registry }: Base, reports: JournalReports, component: StoringComponent): boolean {
  const servers = registry.of(component);
  const isComplete = (server: string): boolean => component === "traffic-regulator" || reports.isComplete(server);
  if (component === "state-master" && !servers.every(holdsHistory)) return false;
  if (servers.some(lacksHistory)) return false;
  return servers.length > 0 && servers.every(({ server, state }) => state === "up" && isComplete(server));
}
