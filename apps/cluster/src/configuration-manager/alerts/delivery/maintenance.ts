/**
 * Maintenance windows suppress down alerts for a node and its servers. Other alerts about them are sent as usual, and
 * anything still down when the window ends raises an alert.
 */
import { randomUUID } from "node:crypto";
import type { ManagerOpening } from "@redoubt/database";
import type { Finding } from "@redoubt/protocol";
import { z } from "zod";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import { TimedSetting } from "../../storage/timed-setting.ts";
import type { MaintenanceWindow, NewMaintenanceWindow } from "./types.ts";

const schema = z.object({
  windowId: z.string(),
  node: z.string(),
  reason: z.string(),
  by: z.string(),
  since: z.string(),
  until: z.string(),
});

export interface MaintainedNodes {
  /** Names of the cluster's nodes. */
  readonly nodes: readonly string[];
  /** Why the cluster could not serve without these nodes; null if it could. */
  readonly lostWithout: (nodes: readonly string[]) => string | null;
}

export class Maintenance {
  readonly #cluster: MaintainedNodes;
  readonly #kept: TimedSetting<MaintenanceWindow>;

  constructor(database: ManagerDatabase, cluster: MaintainedNodes) {
    this.#cluster = cluster;
    const kind = { setting: "alerts.maintenance", plural: "maintenance windows", schema };
    this.#kept = new TimedSetting(database, kind);
  }

  open(opening: Pick<ManagerOpening, "settings">): void {
    this.#kept.open(opening);
  }

  /** Current and upcoming windows, earliest first. */
  list(): MaintenanceWindow[] {
    return this.#kept.list().sort((one, other) => Date.parse(one.since) - Date.parse(other.since));
  }

  /** Until when this incident's alerts are suppressed (epoch milliseconds); null if they are not. */
  until({ away }: Pick<Finding["headline"], "away">): number | null {
    const now = new Date().toISOString();
    const ends = this.list().flatMap(({ node, since, until }) =>
      node === away && since <= now ? [Date.parse(until)] : [],
    );
    return ends.length === 0 ? null : Math.max(...ends);
  }

  async add({ node, since, until, reason }: NewMaintenanceWindow, actor: Actor): Promise<MaintenanceWindow> {
    const { nodes } = this.#cluster;
    if (!nodes.includes(node))
      throw new AdministrationError("not-found", `expected a node of this cluster: ${nodes.join(", ")}`, "node");
    const now = new Date();
    const begin = since === null || since < now ? now : since;
    if (until <= begin)
      throw new AdministrationError("invalid", "expected a time after the start and in the future", "until");
    this.#checkOthers(node, begin.toISOString(), until.toISOString());
    const window = {
      windowId: randomUUID(),
      node,
      reason,
      by: actor.name,
      since: begin.toISOString(),
      until: until.toISOString(),
    };
    await this.#kept.add(window, actor);
    return window;
  }

  /** One node may always be in maintenance, even the only one. Several may overlap only if the rest can serve. */
  #checkOthers(node: string, since: string, until: string): void {
    const then = this.#kept.list().filter((other) => other.since < until && other.until > since);
    const others = [...new Set(then.map((other) => other.node))].filter((other) => other !== node);
    const lost = others.length === 0 ? null : this.#cluster.lostWithout([node, ...others]);
    if (lost === null) return;
    const worked = `${others.join(", ")} ${others.length === 1 ? "is" : "are"} also in maintenance at that time`;
    throw new AdministrationError("refused", `${worked}: ${lost}`, "since");
  }

  async end(windowId: string, actor: Actor): Promise<void> {
    if (!(await this.#kept.end((window) => window.windowId === windowId, actor)))
      throw new AdministrationError("not-found", "There is no such maintenance window, or it has ended.", "windowId");
  }
}
