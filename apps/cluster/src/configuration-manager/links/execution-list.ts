/**
 * Decides which execution servers the regulator may use. Removing one aborts its requests, and an empty list stops the
 * service, so a server stays listed until there is evidence against it. The list is saved for the next manager.
 */
import type { RegulatorConfigurationMessage, ServerName } from "@redoubt/shared";
import type { Registry } from "../membership/registry.ts";
import type { ServerView } from "../membership/views.ts";
import type { MemoryPart } from "../storage/memory.ts";

type Memory = MemoryPart<"regulator", "processes">;

type Entry = RegulatorConfigurationMessage["executionServers"][number];

/** Without a saved list, a new manager waits this long for the last reports before it sends a list that lacks a server. */
const SETTLE_MS = 4_000;
/** How long a silent server stays listed while its node is up and its process runs. */
const SILENCE_MAX_MS = 120_000;

export class ExecutionList {
  readonly #registry: Pick<Registry, "of" | "node">;
  readonly #memory: Memory;
  readonly #startedAtMs = performance.now();

  constructor(registry: Pick<Registry, "of" | "node">, memory: Memory) {
    this.#registry = registry;
    this.#memory = memory;
  }

  /** The list to send. Undefined if the regulator may know more than this manager, and should keep its own. */
  update(drained: ReadonlySet<ServerName>): Entry[] | undefined {
    const views = this.#registry.of("execution-server").filter(({ server }) => !drained.has(server));
    const saved = this.#memory.value.executionServers;
    const usable = views.flatMap((view) => {
      const listed = saved?.find(({ server }) => server === view.server);
      const entry = this.#entryOf(view, listed);
      return entry ? [{ view, entry }] : [];
    });
    // A manager that hears none of them may be the one that is cut off. The regulator has timeouts of its own.
    const reachesOne = usable.some(({ view }) => view.state === "up" && view.health !== undefined);
    const list = usable
      .filter(({ view }) => view.state !== "down" || !reachesOne || this.#mayBeBusy(view))
      .map(({ entry }) => entry);
    const isEarly = list.length === 0 || performance.now() - this.#startedAtMs < SETTLE_MS;
    if (saved === undefined && isEarly && views.some(isUnknown)) return undefined;
    if (JSON.stringify(list) !== JSON.stringify(saved)) {
      this.#memory.value.executionServers = list;
      this.#memory.write();
    }
    return list;
  }

  /**
   * A large request on a slow machine keeps a server from reporting, and would do the same to the next one. If a request
   * waits for it, the regulator tells a busy process from a hung one by its CPU use.
   */
  #mayBeBusy({ node, report, since }: ServerView): boolean {
    const isWatched = report?.state === "running" && this.#registry.node(node)?.state !== "down";
    return isWatched && Date.now() - since < SILENCE_MAX_MS;
  }

  /** Undefined if the server has no process that is ready, or was so when it was last heard. */
  #entryOf({ server, node, state, report, health }: ServerView, listed: Entry | undefined): Entry | undefined {
    if (this.#registry.node(node) === undefined) return undefined;
    const incarnation = report?.incarnation ?? health?.incarnation ?? listed?.incarnation;
    if (this.#memory.value.discarded.includes(`${server} ${incarnation}`)) return undefined;
    if (report !== undefined && report.state !== "running") return undefined;
    if (listed?.incarnation === incarnation) return listed;
    if (report === undefined || report.evidenceKeyPem === "" || state === "down") return undefined;
    const isReady = health?.incarnation === report.incarnation && health.ready;
    if (!isReady) return undefined;
    return { server, incarnation: report.incarnation, publicKey: report.evidenceKeyPem };
  }
}

const isUnknown = ({ state, report, health }: ServerView): boolean =>
  state !== "down" && (report === undefined || (report.state === "running" && health === undefined));
