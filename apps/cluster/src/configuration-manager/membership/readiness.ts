/**
 * Why a running server could not take over from one that fails (docs/operate/monitoring.md#ready-to-take-over).
 */
import type { ServerComponent } from "@redoubt/protocol";
import type { ServerHealthMessage, ServerName, TaskProgress } from "@redoubt/shared";

/** A server that has been in sync is often behind for a moment under load. */
const BEHIND_LIMIT_MS = 15_000;
/** The masters admit no replica that lags further. */
const SLOTS_BEHIND_MAX = 1_024;
/** The leader holds back writes while a majority of the masters' databases lags further. */
const DATABASE_SLOTS_BEHIND_MAX = 8_192;
const RECORDS_BEHIND_MAX = 8_192;

export interface Reporter {
  readonly server: ServerName;
  readonly component: ServerComponent;
  readonly state: string;
  readonly health: Pick<ServerHealthMessage, "incarnation" | "role" | "counters"> | undefined;
  readonly progress?: TaskProgress | undefined;
}

export interface ReplicaGroup {
  readonly epoch: number;
  readonly members: readonly string[];
  readonly joining: readonly string[];
  readonly lostMembers?: readonly string[] | undefined;
}

/** One process's distance from the head of a log. It is behind if it stays far away, or stops short of the head. */
class Lag {
  #isBehind = false;
  #distance = 0;
  #position: number | undefined;
  #inSyncAtMs = Number.NEGATIVE_INFINITY;

  /** Undefined while it is in sync. */
  get behind(): number | undefined {
    return this.#isBehind ? this.#distance : undefined;
  }

  note(position: number | undefined, distance: number, limit: number, nowMs: number): void {
    if (position === undefined || Number.isNaN(distance)) return;
    const hasMoved = position !== this.#position;
    // An idle server may have reported its last step long ago.
    const wasLevel = this.#position !== undefined && this.#distance <= 0;
    if (distance <= 0 || wasLevel || (distance <= limit && hasMoved)) this.#inSyncAtMs = nowMs;
    this.#position = position;
    this.#distance = distance;
    this.#isBehind = nowMs - this.#inSyncAtMs >= BEHIND_LIMIT_MS;
  }
}

interface Progress {
  readonly incarnation: string;
  readonly log: Lag;
  readonly database: Lag;
  /** When a standby regulator was last seen following the primary, and whether that is too long ago. */
  followedAtMs: number;
  isDetached: boolean;
}

export class Readiness {
  readonly #of: (component: ServerComponent) => readonly Reporter[];
  readonly #progress = new WeakMap<Reporter, Progress>();
  #groups: readonly ReplicaGroup[] = [];

  constructor(of: (component: ServerComponent) => readonly Reporter[]) {
    this.#of = of;
  }

  /** To be called with each report of a server. */
  takeHealth(view: Reporter, nowMs: number): void {
    const { server, component, health } = view;
    if (!health) return;
    const { incarnation, role, counters } = health;
    const known = this.#progress.get(view);
    const progress =
      known?.incarnation === incarnation
        ? known
        : { incarnation, log: new Lag(), database: new Lag(), followedAtMs: nowMs, isDetached: false };
    this.#progress.set(view, progress);
    if (component === "traffic-regulator") {
      const primary = role === "primary" ? undefined : this.#primary(component);
      if (!primary || (primary[`lag.${server}`] ?? Number.POSITIVE_INFINITY) <= RECORDS_BEHIND_MAX)
        progress.followedAtMs = nowMs;
      progress.isDetached = nowMs - progress.followedAtMs >= BEHIND_LIMIT_MS;
    } else if (component === "state-master" || component === "state-replica") {
      const position = component === "state-master" ? counters.decidedThrough : counters.appliedThrough;
      const distance = Number(this.#primary("state-master")?.decidedThrough) - Number(position);
      progress.log.note(position, distance, SLOTS_BEHIND_MAX, nowMs);
      const backlog = counters.fillsDatabase === 1 ? 0 : Number(counters.backlog);
      progress.database.note(counters.appliedSlot, backlog, DATABASE_SLOTS_BEHIND_MAX, nowMs);
    }
  }

  /** The replicas' groups, as the masters have just reported them. */
  takeGroups(groups: readonly ReplicaGroup[]): void {
    this.#groups = groups.filter(({ epoch }) => epoch > 0);
  }

  #isAdmitted(replica: ServerName): boolean {
    return this.#groups.every(
      ({ members, joining, lostMembers = [] }) =>
        members.includes(replica) && !joining.includes(replica) && !lostMembers.includes(replica),
    );
  }

  /** Undefined if the server is ready. */
  causeOf(view: Reporter): string | undefined {
    const { server, component, health } = view;
    // An execution server's report is untrusted, and it has no state to catch up on.
    if (!health || component === "execution-server") return undefined;
    const { databaseUp, databaseAnswers, votes, canClaimLease } = health.counters;
    const { log, database, isDetached } = this.#progress.get(view) ?? {};
    if (databaseUp === 0) return "its database is not open yet";
    if (databaseAnswers === 0) return "its database does not answer";
    if (health.role === "learner" || votes === 0) return "it is copying data from the other servers";
    if (view.progress?.task === "database" && !view.progress.isAdvancing) return "the copy of its database has stalled";
    if (component === "state-replica" && !this.#isAdmitted(server)) return "the masters do not count it as a member";
    if (log?.behind !== undefined) return `it is ${slots(log.behind)} behind the masters' leader`;
    if (database?.behind !== undefined) return `its database is ${slots(database.behind)} behind`;
    if (isDetached) return "it does not keep up with the primary's logs";
    return canClaimLease === 0 ? "it cannot read the manager's state from the database" : undefined;
  }

  #primary(component: ServerComponent): Readonly<Record<string, number>> | undefined {
    const primaries = this.#of(component).filter(({ state, health }) => state === "up" && health?.role === "primary");
    return primaries.length === 1 ? primaries[0]?.health?.counters : undefined;
  }
}

const slots = (count: number): string => `${count} slot${count === 1 ? "" : "s"}`;
