/**
 * Reports sandbox violations in workers: one event per kind of violation in a request, and one incident per server. The
 * reports come from untrusted execution servers, so they are bounded here, cannot refer to other servers, and trigger
 * no automatic action.
 */
import { type AttemptReport, type ServerName, trimOldest } from "@redoubt/shared";
import { portsOf } from "../../../runtime/ports.ts";
import type { Incidents } from "../records/incidents.ts";
import type { ManagerFeed } from "../../storage/feed.ts";

/** Identical violations are reported again after this long, with their count. */
const REPEAT_MS = 10_000;
/** The most events per server and {@link REPEAT_MS}. Further violations are counted in later events. */
const EVENTS_MAX = 50;
const KNOWN_MAX = 2_000;

export interface AttemptParts {
  readonly feed: Pick<ManagerFeed, "record">;
  readonly incidents: Pick<Incidents, "report">;
  /** Is this one of the cluster's own databases? */
  readonly isDatabase: (target: string) => boolean;
  readonly now?: () => number;
}

interface Known {
  unreported: number;
  reportedAtMs: number;
}

export class WorkerAttempts {
  readonly #parts: AttemptParts;
  readonly #now: () => number;
  /** Newest last. */
  readonly #known = new Map<string, Known>();
  readonly #reported = new Map<ServerName, { sinceMs: number; events: number }>();

  constructor(parts: AttemptParts) {
    this.#parts = parts;
    this.#now = parts.now ?? (() => performance.now());
  }

  take({ server, node }: { server: ServerName; node: string }, attempts: readonly AttemptReport[]): void {
    for (const attempt of attempts) {
      const isDatabase = attempt.act === "network" && this.#parts.isDatabase(attempt.target);
      this.#report(server, node, isDatabase ? { ...attempt, act: "database" } : attempt);
    }
  }

  #report(server: ServerName, node: string, attempt: AttemptReport): void {
    const { act, target, witness, operation, requestId } = attempt;
    const now = this.#now();
    const key = [server, act, target, operation, requestId].join("\n");
    const known = this.#known.get(key) ?? { unreported: 0, reportedAtMs: Number.NEGATIVE_INFINITY };
    known.unreported += attempt.count;
    this.#remember(key, known);
    if (now - known.reportedAtMs < REPEAT_MS || !this.#hasCapacity(server, now)) return;
    known.reportedAtMs = now;
    const count = known.unreported;
    known.unreported = 0;
    const severity = witness === "kernel" || act === "database" ? "critical" : "warning";
    void this.#parts.feed.record({
      kind: "worker.attempt",
      severity,
      server,
      node,
      act,
      target,
      witness,
      operation,
      requestId,
      count,
    });
    void this.#parts.incidents.report({
      key: `worker-attempt:${server}`,
      kind: "worker-attempt",
      title: `Sandbox violation in a worker of ${server}`,
      severity: "warning",
      subject: server,
      text: `${operation ?? "the application"} tried ${act}: ${target} (seen by the ${witness})`,
      evidence: { act, target, witness, operation: operation ?? "", requestId: requestId ?? "" },
    });
  }

  #remember(key: string, known: Known): void {
    this.#known.delete(key);
    this.#known.set(key, known);
    trimOldest(this.#known, KNOWN_MAX);
  }

  #hasCapacity(server: ServerName, now: number): boolean {
    const reported = this.#reported.get(server);
    if (!reported || now - reported.sinceMs >= REPEAT_MS) {
      this.#reported.set(server, { sinceMs: now, events: 1 });
      return true;
    }
    reported.events++;
    return reported.events <= EVENTS_MAX;
  }
}

/** Whether a target that a worker's monitor reports is a database of the cluster with this port base. */
export function isDatabase(target: string, portBase: number): boolean {
  if (target.includes("/.s.PGSQL.")) return true;
  const port = Number(/:(\d+)$/.exec(target)?.[1]);
  const { masterPostgres, authPostgres } = portsOf(portBase);
  return port >= masterPostgres(1) && port <= authPostgres;
}
