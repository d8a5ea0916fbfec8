/** Connects backups, retention, history, journal reports and the removal of spare data to the rest of the manager. */

import { existsSync } from "node:fs";
import { NODE_REMOVED } from "@redoubt/protocol";
import { messageOf } from "../archive/file-errors.ts";
import { inStep } from "../runtime/in-step.ts";
import { Verifications } from "./application/data-export/verifications.ts";
import { HistoryChecks } from "./application/history/checks.ts";
import { HistoryReader } from "./application/history/reader.ts";
import { Timeline } from "./application/history/timeline.ts";
import { Retention } from "./cluster/retention/retention.ts";
import type { BackupRelay } from "./cluster/backups/backup-relay.ts";
import { Backups } from "./cluster/backups/backups.ts";
import { JournalReports } from "./cluster/backups/journal-reports.ts";
import { SpareData, type StoringComponent } from "./cluster/backups/spare-data.ts";
import { lacksHistory } from "./membership/views.ts";
import { holdsHistory } from "./membership/history-holders.ts";
import type { ApplicationVersions } from "./application/versions/application-versions.ts";
import type { Effects } from "./effects/effects.ts";
import type { Repairs } from "./application/repairs/repairs.ts";
import type { Base } from "./base-wiring.ts";
import type { Replication } from "./replication-wiring.ts";

const REFRESH_MS = 1_000;
const SWEEP_MS = 5_000;
const GROWTH_MS = 60_000;
/** A cluster that does not serve after this long is backed up anyway. */
const START_SECONDS = 120;

interface Parts {
  readonly applications: ApplicationVersions;
  readonly effects: Effects;
  readonly isServing: () => boolean;
  readonly removed: Repairs["removedBy"];
}

export class StoredData {
  readonly backups: Backups;
  readonly retention: Retention;
  readonly history: HistoryReader;
  readonly timeline: Timeline;
  readonly checks: HistoryChecks;
  readonly verifications: Verifications;
  readonly relay: BackupRelay;
  readonly #base: Base;
  readonly #admission: Replication["admission"];
  readonly #reports: JournalReports;
  readonly #spares: SpareData;
  readonly #stops: (() => void)[] = [];

  constructor(base: Base, { degrees, admission }: Replication, { applications, effects, isServing, removed }: Parts) {
    const { server, cluster, database, memory, incidents, jobs, traffic } = base;
    const { nodes, agents, registry, membership, regulator, state } = base;
    const { log, layout, environment } = server;
    const { data } = environment;
    this.#base = base;
    this.#admission = admission;
    this.#reports = new JournalReports({ memory, registry, state, degrees, regulator });
    const mayStart = (): boolean => !existsSync(layout.ending) && (isServing() || process.uptime() > START_SECONDS);
    this.backups = new Backups({ data, cluster, incidents, jobs, mayStart });
    const hasTraffic = (): boolean => traffic.current.requestsPerSecond > 0;
    this.history = new HistoryReader({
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
    this.timeline = new Timeline(this.history, memory.value.restores);
    this.checks = new HistoryChecks({
      history: this.history,
      values: (prefix, at) => this.history.pagesAt(prefix, at),
      applications,
      database,
      log,
      jobs,
      removed,
    });
    this.verifications = new Verifications({
      history: this.history,
      applications,
      bundles: layout.applications,
      jobs,
      log,
      isDeploying: () => applications.actions.length > 0,
      hasTraffic,
    });
    this.retention = new Retention(
      { server, cluster, database, registry, state, nodes, agents, effects },
      () => this.history.holds,
    );
    this.relay = {
      agents,
      memoryText: () => JSON.stringify(memory.value),
      takeRun: (record) => this.backups.takeRun(record),
    };
    this.#spares = new SpareData({
      data,
      log,
      nodeOf: (name) => membership.find(name)?.node,
      isSettled: (component) => this.#isSettled(component),
      isBusy: () => jobs.active("degree-change", "moves", "backup").length > 0 || existsSync(layout.ending),
    });
  }

  /** To be called once the degrees have been read from the database. */
  async open(): Promise<void> {
    const { retention } = this;
    this.checks.jobs.open();
    this.verifications.jobs.open();
    await retention.open();
    this.#repeat("the retention horizon could not be moved", REFRESH_MS, () => retention.moveHorizon());
    this.#repeat("dropped segments could not be archived", SWEEP_MS, () => retention.archive());
    this.#repeat("values from before the horizon could not be erased", SWEEP_MS, () => retention.erase());
    this.#repeat("the growth of the disks could not be read", GROWTH_MS, () => retention.measureGrowth());
    retention.measureGrowth().catch(() => undefined);
    this.#repeat("journal reports could not be saved", REFRESH_MS, () => this.#reports.refresh(performance.now()));
    this.#repeat("the data of a removed server could not be deleted", SWEEP_MS, () => this.#spares.sweep());
    void this.#closeIncidentsOfFormerNodes().catch(() => undefined);
  }

  /** A cluster that was restored onto one machine has the incidents of the original's hosts, which never come up again. */
  async #closeIncidentsOfFormerNodes(): Promise<void> {
    const { incidents, nodes } = this.#base;
    for (const { key, subject } of await incidents.openOfKind("node-down"))
      if (key === `node-down:${subject}` && !nodes.get(subject)) await incidents.close(key, NODE_REMOVED);
  }

  close(): void {
    for (const stop of this.#stops) stop();
  }

  #repeat(failure: string, periodMs: number, work: () => Promise<void>): void {
    let isWorking = false;
    const once = async (): Promise<void> => {
      if (isWorking) return;
      isWorking = true;
      await work().catch((error: unknown) => this.#base.server.log.warn({ error: messageOf(error) }, failure));
      isWorking = false;
    };
    this.#stops.push(inStep(() => void once(), periodMs));
  }

  async #isSettled(component: StoringComponent): Promise<boolean> {
    const servers = this.#base.registry.of(component);
    const isComplete = (server: string): boolean =>
      component === "traffic-regulator" || this.#reports.isComplete(server);
    const areAllWell = servers.length > 0 && servers.every(({ server, state }) => state === "up" && isComplete(server));
    if (component === "state-master" && !servers.every(holdsHistory)) return false;
    if (servers.some(lacksHistory)) return false;
    return areAllWell && (await this.#admission.waitsFor(component)) === undefined;
  }
}
