/**
 * Stores the per-minute health of every server and node in the database. It is derived from the regular reports and
 * written in one batch per minute. A minute in which the database or the manager is down is shown as a gap.
 */
import {
  HEALTH_RANGES,
  type HealthRange,
  type HealthSubject,
  MinuteFigures,
  seriesOf,
  stepsOf,
} from "@redoubt/protocol";
import {
  type Component,
  componentOf,
  type HealthReportMessage,
  type ServerHealthMessage,
  type ServerName,
} from "@redoubt/shared";
import type { Logger } from "pino";
import { messageOf } from "../../../archive/file-errors.ts";
import type { Registry } from "../../membership/registry.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import { healthMarks } from "./health-marks.ts";
import type { HealthHistoryView } from "./types.ts";

const MINUTE_MS = 60_000;
const CONDENSED_EVERY_MINUTES = 10;

export interface HealthHistoryParts {
  /** This manager. */
  readonly self: ServerName;
  readonly database: Pick<ManagerDatabase, "store" | "answering">;
  readonly registry: Pick<Registry, "servers" | "nodes">;
  readonly log: Pick<Logger, "warn">;
}

export class HealthHistory {
  readonly #parts: HealthHistoryParts;
  readonly #figures = new MinuteFigures();
  #minute: number | undefined;

  constructor(parts: HealthHistoryParts) {
    this.#parts = parts;
  }

  takeReport(node: string, { host, figures, servers }: HealthReportMessage): void {
    for (const { server, component, incarnation, state } of servers)
      if (state === "running")
        this.#figures.takeProcess({ subject: server, component }, incarnation.split(".", 1).join(), incarnation);
    if (!figures) return;
    const of: HealthSubject = { subject: node, component: "node-agent" };
    this.#figures.takeCounted(of, "cpu", figures.busyMs, figures.busyMs + figures.idleMs);
    this.#figures.takeValue(of, "memoryBytes", host.memoryTotalBytes - host.memoryFreeBytes);
    this.#figures.takeValue(of, "diskBytes", figures.diskUsedBytes);
    this.#figures.takeValue(of, "lagMs", figures.lagMs);
    for (const { server, atMs, usedMs, memoryBytes } of figures.servers) {
      const component = componentOf(server);
      if (!component) continue;
      this.#figures.takeCounted({ subject: server, component }, "cpu", usedMs, atMs);
      this.#figures.takeValue({ subject: server, component }, "memoryBytes", memoryBytes);
    }
  }

  takeHealth({ server, counters }: Pick<ServerHealthMessage, "server" | "counters">): void {
    const component = componentOf(server);
    if (!component) return;
    const of = { subject: server, component };
    const { lagMs, storedBytes, syncs, syncMs } = counters;
    if (lagMs !== undefined) this.#figures.takeValue(of, "lagMs", lagMs);
    if (storedBytes !== undefined) this.#figures.takeValue(of, "diskBytes", storedBytes);
    if (syncs !== undefined && syncMs !== undefined) this.#figures.takeCounted(of, "writeMs", syncMs, syncs);
  }

  /** Takes a regulator's request latency for the last second. */
  takeTraffic(regulator: ServerName, counters: Readonly<Record<string, number>>): void {
    const latencyMs = counters["latency.p99Ms"];
    if (latencyMs !== undefined)
      this.#figures.takeRequests({ subject: regulator, component: "traffic-regulator" }, latencyMs);
  }

  /**
   * To be called at each tick of this manager.
   * @param now epoch milliseconds
   * @param lateMs how late the tick is
   */
  beat(now: number, lateMs: number): void {
    this.takeHealth({ server: this.#parts.self, counters: { lagMs: lateMs } });
    const minute = Math.floor(now / MINUTE_MS);
    const ended = this.#minute;
    this.#minute = minute;
    if (ended === undefined || ended === minute) return;
    const { registry } = this.#parts;
    this.#figures.keep(
      new Set([...registry.servers.map(({ server }) => server), ...registry.nodes.map(({ name }) => name)]),
    );
    void this.#write(ended * MINUTE_MS, now, minute % CONDENSED_EVERY_MINUTES === 0);
  }

  async #write(at: number, now: number, isCondensed: boolean): Promise<void> {
    const minutes = this.#figures.end();
    const { database, log } = this.#parts;
    try {
      await database.store?.healthFigures.addMinute(new Date(at), minutes);
      if (isCondensed) await database.store?.healthFigures.condense(new Date(now));
    } catch (error) {
      log.warn({ error: messageOf(error) }, "a minute of health history could not be saved");
    }
  }

  /** The history of a component's servers, or of the nodes, with annotations. */
  async show({ component, range }: { component: Component; range: HealthRange }): Promise<HealthHistoryView> {
    const now = Date.now();
    const steps = stepsOf(range, now);
    const from = new Date(steps.from * 1_000);
    const { rows, marks } = await this.#parts.database.answering(async (store) => {
      const found = await store.healthFigures.since(from, HEALTH_RANGES[range].step, component);
      return {
        rows: found.map((row) => ({ ...row, at: row.at.getTime() })),
        marks: await healthMarks(store, from, found),
      };
    });
    return { asOf: new Date(now).toISOString(), ...steps, series: seriesOf(rows, steps), marks };
  }
}
