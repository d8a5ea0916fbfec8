/**
 * Counts failures: unplanned process exits, and servers and node agents that stop reporting. Requested stops do not
 * count, nor does anything during a drill or a cluster shutdown.
 */
import { DISCARDED, type EndedProcess } from "@redoubt/protocol";
import type { ServerName } from "@redoubt/shared";
import type { NodeView, ServerView } from "../../membership/views.ts";
import type { ManagerDatabase } from "../../storage/database.ts";

/** Exit causes that indicate a requested stop. */
const ASKED: ReadonlySet<string> = new Set(["exit code 0", "signal SIGTERM", "signal SIGINT"]);
const SILENT = "silent";
/** Exits longer than this before this manager started were counted by its predecessor. */
const TAKEOVER_MS = 60_000;

export interface FailuresParts {
  readonly database: Pick<ManagerDatabase, "persistently">;
  readonly isExpected: () => boolean;
  readonly onCounted: () => void;
  /** Called at once, before the failure is stored. */
  readonly onFailure?: (subject: string, cause: string) => void;
}

type Failed = Pick<ServerView, "server" | "component" | "node">;

export class Failures {
  readonly #parts: FailuresParts;
  readonly #since = Date.now() - TAKEOVER_MS;
  /** Each server's last counted process, so that one that hangs and is then killed counts once. */
  readonly #counted = new Map<ServerName, string>();

  constructor(parts: FailuresParts) {
    this.#parts = parts;
  }

  ended({ server, component, node, report }: Failed & Pick<ServerView, "report">, ended: EndedProcess): void {
    const { incarnation, cause } = ended;
    const exit = report?.lastExit?.incarnation === incarnation ? report.lastExit : undefined;
    if (exit?.isOrdered || ASKED.has(cause) || (exit?.at ?? this.#since) < this.#since) return;
    this.#countProcess({ server, component, node }, incarnation, cause, exit?.at);
  }

  /** A server that is down while its process runs has stopped reporting. */
  judged({ server, component, node, state, report }: Failed & Pick<ServerView, "report" | "state">): void {
    if (state === "down" && report?.state === "running")
      this.#countProcess({ server, component, node }, report.incarnation, SILENT);
  }

  discarded(view: (Failed & Pick<ServerView, "report">) | undefined, incarnation: string): void {
    if (view?.report?.incarnation === incarnation) this.#countProcess(view, incarnation, DISCARDED);
  }

  nodeJudged({ name, state }: Pick<NodeView, "name" | "state">): void {
    if (state === "down") this.#count({ server: name, component: "node-agent", node: name }, SILENT);
  }

  #countProcess(failed: Failed, incarnation: string, cause: string, at?: number): void {
    if (this.#counted.get(failed.server) === incarnation) return;
    this.#counted.set(failed.server, incarnation);
    this.#count(failed, cause, at);
  }

  #count(
    { server, component, node }: Omit<Failed, "component"> & { readonly component: string },
    cause: string,
    at = Date.now(),
  ): void {
    if (this.#parts.isExpected()) return;
    this.#parts.onFailure?.(server, cause);
    const failure = { subject: server, component, node, cause, at: new Date(at) };
    this.#parts.database
      .persistently((store) => store.failures.count(failure))
      // The write is retried, and rejects only when the manager shuts down.
      .then(this.#parts.onCounted, () => undefined);
  }
}
