/**
 * Decides whether a planned step may take servers out of their group (docs/operate/replication.md#planned-steps). Every
 * such step asks here, and gives its order in the same turn of the event loop. A server stops counting with that order, so
 * two steps cannot both spend one spare.
 */
import { keepsState, majority, type ServerComponent } from "@redoubt/protocol";
import type { ServerName } from "@redoubt/shared";
import { setTimeout as pause } from "node:timers/promises";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { provedServers } from "../storage/conviction-records.ts";
import type { MemoryView } from "../storage/memory.ts";
import { historyGapOf, holdsHistory } from "./history-holders.ts";
import type { Membership } from "./membership.ts";
import type { Registry } from "./registry.ts";
import { testersOf } from "./testers.ts";
import type { ServerView } from "./views.ts";
import { faultOf, type Wait, working } from "./waits.ts";

/** A server that has just started is usually ready within this time. */
const READY_LIMIT_MS = 15_000;
const POLL_MS = 250;

/** The server comes back at once, stays down, comes back without its data, or leaves a group that shrinks. */
export type Disruption = "restart" | "stop" | "rebuild" | "remove";

export interface GateParts {
  readonly cluster: Pick<ClusterFile, "settings">;
  readonly memory: MemoryView<"convictions">;
  readonly registry: Pick<Registry, "server" | "node" | "of">;
  readonly membership: Pick<Membership, "find">;
  readonly degrees: () => {
    /** A server that is `joining` raises the quorum only once the change is over. */
    changeTo(view: ServerView): string | undefined;
    /** The temporary servers of a rejuvenation need no history. */
    readonly surge: { serversOf(component: ServerComponent): readonly ServerName[] };
  };
}

export class DisruptionGate {
  readonly #parts: GateParts;

  constructor(parts: GateParts) {
    this.#parts = parts;
  }

  /** Why the process that was last ordered does not do its share of the work, as the rest of a sentence about the server. */
  causeOf(server: ServerName): string | undefined {
    const { registry, membership } = this.#parts;
    const [view, placed] = [registry.server(server), membership.find(server)];
    const fault = faultOf(this.#parts, server);
    if (fault !== undefined || !view || !placed) return fault ?? "is not placed";
    const { state, report, health, unready } = view;
    if ((registry.node(placed.node)?.state ?? "down") === "down") return `is on the unreachable node ${placed.node}`;
    const isAsOrdered =
      health?.incarnation.startsWith(`${placed.incarnation}.`) &&
      health.incarnation === report?.incarnation &&
      (placed.rebuild === undefined || placed.rebuild === report.rebuilt);
    if (!isAsOrdered || state !== "up") return state === "suspect" ? "is slow to report" : "is starting";
    if (unready !== undefined) return `is not ready: ${unready}`;
    if (health?.counters.indexesBuilding) return "is building its indexes";
    if (health?.counters.isRejoining === 1) return "is rejoining its group";
    const primary = view.component === "traffic-regulator" ? this.#primaryOf(view.component) : undefined;
    const lacksLogs = primary && primary.server !== server && primary.health?.counters[`lag.${server}`] === undefined;
    return lacksLogs ? `is copying the logs of ${primary.server}` : undefined;
  }

  /**
   * Undefined if the step may begin now.
   * @param servers of one component
   * @param options.trustsConvicted other servers that are proved faulty count towards the quorum
   */
  obstacleTo(
    servers: readonly ServerName[],
    disruption: Disruption,
    { trustsConvicted = false } = {},
  ): Wait | undefined {
    const { registry, memory } = this.#parts;
    const targets = servers.flatMap((server) => registry.server(server) ?? []);
    const component = targets[0]?.component;
    if (component === undefined) return undefined;
    const others = registry.of(component).filter(({ server }) => !servers.includes(server));
    const convicted = provedServers(memory.value.convictions).filter(
      (server) => !trustsConvicted || servers.includes(server),
    );
    const losesData = keepsState(component) && (disruption === "rebuild" || disruption === "remove");
    // Nothing is spent on a server that is down, except its data or its chance to come back.
    const costsAnyway = disruption === "stop" || (disruption === "rebuild" && losesData);
    if (costsAnyway || targets.some(({ state }) => state !== "down")) {
      const wait =
        this.#quorumObstacle(targets, others, disruption, convicted) ?? this.#mastersObstacle(component, others);
      if (wait) return wait;
    }
    // Only complete masters can answer queries and fill the others' databases. A replica's history can wait for its return.
    const needsHistory = losesData || component === "state-master";
    return needsHistory ? this.#historyObstacle(targets, others, disruption, convicted) : undefined;
  }

  /** For a command that answers at once. Resolves when only a failed server could still be in the way, or after a short time. */
  async settled(server: ServerName): Promise<void> {
    const isPassing = (): boolean => this.obstacleTo([server], "stop")?.state === "working";
    for (let usedMs = 0; usedMs < READY_LIMIT_MS && isPassing(); usedMs += POLL_MS) await pause(POLL_MS);
  }

  #quorumObstacle(targets: ServerView[], all: ServerView[], disruption: Disruption, convicted: readonly ServerName[]) {
    const { component } = targets[0] as ServerView;
    const others = this.#members(all);
    const size = others.length + this.#members(targets).length;
    const quorum = this.#quorumOf(component, size);
    // A group that is too small to tolerate a fault could otherwise never restart.
    if (disruption === "restart" && size <= quorum) return undefined;
    // A group that shrinks around a failed server would stay without a spare.
    const needed = disruption === "remove" && keepsState(component) ? others.length : quorum;
    const causeOf = ({ server }: ServerView) => (convicted.includes(server) ? "is convicted" : this.causeOf(server));
    const ready = others.filter((view) => causeOf(view) === undefined).length;
    if (ready >= needed) return undefined;
    const lack = `${ready} other ${component}${ready === 1 ? " is" : "s are"} ready, and ${needed} must be`;
    return this.#wait(lack, others, needed, causeOf);
  }

  /** The masters decide the epoch that a replica needs when it leaves or returns, and their own membership. */
  #mastersObstacle(component: ServerComponent, others: readonly ServerView[]): Wait | undefined {
    if (!keepsState(component) || others.length === 0) return undefined;
    const masters = this.#members(this.#parts.registry.of("state-master"));
    const up = masters.filter(({ state }) => state === "up");
    if (up.length >= majority(masters.length) && this.#primaryOf("state-master")) return undefined;
    return this.#wait("the masters have no primary", masters, majority(masters.length), ({ server }) =>
      faultOf(this.#parts, server),
    );
  }

  #historyObstacle(
    targets: ServerView[],
    others: ServerView[],
    disruption: Disruption,
    convicted: readonly ServerName[],
  ) {
    const { component } = targets[0] as ServerView;
    const size =
      others.length +
      (disruption === "remove" ? 0 : targets.length - this.#parts.degrees().surge.serversOf(component).length);
    const [left, needed] = [others.filter(holdsHistory).length, majority(size)];
    if (left === others.length || left >= needed) return undefined;
    const losesOne = targets.some((view) => historyGapOf(view) === undefined && !convicted.includes(view.server));
    if (!losesOne && (left > 0 || disruption === "restart")) return undefined;
    const lack = `${left} other ${component}${left === 1 ? " holds" : "s hold"} all of the history, and ${needed} must`;
    const gapOf = (view: ServerView) => faultOf(this.#parts, view.server) ?? historyGapOf(view) ?? "is starting";
    return this.#wait(lack, others, needed, (view) => (holdsHistory(view) ? undefined : gapOf(view)));
  }

  #quorumOf(component: ServerComponent, size: number): number {
    if (keepsState(component)) return majority(size);
    return component === "acceptance-test-server" ? testersOf(this.#parts.cluster).acceptanceFaults + 1 : 1;
  }

  #members(views: readonly ServerView[]): ServerView[] {
    return views.filter((view) => !keepsState(view.component) || this.#parts.degrees().changeTo(view) !== "joining");
  }

  #primaryOf(component: ServerComponent): ServerView | undefined {
    return this.#parts.registry.of(component).find(({ state, health }) => state === "up" && health?.role === "primary");
  }

  /** The wait is `blocked` if the group is too small, or needs a server that has failed or is stopped. */
  #wait(
    lack: string,
    group: readonly ServerView[],
    needed: number,
    causeOf: (view: ServerView) => string | undefined,
  ): Wait {
    const missing = group.filter((view) => causeOf(view) !== undefined);
    const causes = missing.map((view) => `${view.server} ${causeOf(view)}`).join(", and ");
    const detail = causes === "" ? lack : `${lack}: ${causes}`;
    const failed = missing.filter(({ server }) => faultOf(this.#parts, server) !== undefined);
    const isBlocked = group.length - failed.length < needed;
    return isBlocked ? { state: "blocked", detail, subject: failed[0]?.server } : working(detail);
  }
}
