/** Reports unplanned failovers of the traffic regulator and the configuration manager. */
import type { ServerName } from "@redoubt/shared";
import type { Incidents } from "../../incidents/records/incidents.ts";
import type { Membership } from "../../membership/membership.ts";
import type { MemoryPart } from "../../storage/memory.ts";
import type { ManagerMemory } from "../../storage/memory-parts.ts";

export const FAILOVER = "failover";
/** The incident is resolved when the new primary has been in place this long. */
const STABLE_MS = 30_000;

export interface FailoverParts {
  readonly memory: MemoryPart<"monitoring">;
  readonly membership: Pick<Membership, "find">;
  readonly incidents: Pick<Incidents, "report" | "close">;
}

type Run = NonNullable<ManagerMemory["run"]>;

export class Failovers {
  readonly #parts: FailoverParts;
  readonly #run: Run;
  /** When each open incident was reported, by the server that failed. */
  readonly #open = new Map<ServerName, number>();
  /** When the primary regulator was last seen failing. */
  #failedAtMs = Number.NEGATIVE_INFINITY;

  constructor(parts: FailoverParts, run: Run) {
    this.#parts = parts;
    this.#run = run;
  }

  /** A manager clears its name on a graceful shutdown, so a remaining name belongs to one that failed or lost its database. */
  managerStarted(self: ServerName, nowMs: number, hasDatabaseFailedOver: boolean): void {
    const former = this.#run.manager;
    this.#run.manager = self;
    this.#parts.memory.changed();
    if (former !== undefined && !hasDatabaseFailedOver) this.#report(former, self, nowMs);
  }

  managerStopping(): void {
    this.#run.manager = undefined;
  }

  serverFailed(server: ServerName, nowMs: number): void {
    if (server === this.#run.regulator) this.#failedAtMs = nowMs;
  }

  /** A crash is reported even if it happens during planned work. */
  regulatorIs(primary: ServerName, isPlanned: boolean, nowMs: number): void {
    const former = this.#run.regulator;
    if (former === primary) return;
    this.#run.regulator = primary;
    this.#parts.memory.changed();
    const hasFailed = nowMs - this.#failedAtMs < STABLE_MS;
    this.#failedAtMs = Number.NEGATIVE_INFINITY;
    if (former !== undefined && (hasFailed || !isPlanned)) this.#report(former, primary, nowMs);
  }

  /** Continues an incident that an earlier manager reported. */
  resume(former: ServerName, nowMs: number): void {
    this.#open.set(former, nowMs);
  }

  closeStable(nowMs: number): void {
    for (const [former, atMs] of this.#open) {
      if (nowMs - atMs < STABLE_MS) continue;
      this.#open.delete(former);
      void this.#parts.incidents.close(`${FAILOVER}:${former}`, "the new primary is stable");
    }
  }

  #report(former: ServerName, primary: ServerName, nowMs: number): void {
    const placed = this.#parts.membership.find(former);
    // An administrator removed or stopped it.
    if (placed === undefined || placed.ended === "stopped") return;
    this.resume(former, nowMs);
    const title = former === primary ? `${former} failed and was restarted` : `Failover from ${former} to ${primary}`;
    void this.#parts.incidents.report({
      key: `${FAILOVER}:${former}`,
      kind: FAILOVER,
      title,
      severity: "warning",
      subject: former,
      node: placed.node,
      text: `${primary} is now the primary`,
      evidence: { former, primary },
    });
  }
}
