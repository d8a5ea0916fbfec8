/** The manager's part of retention: it stores the policy, acts on it once a second, and reports the state (docs/operate/retention.md). */
import { erasureBoundOf, type HistorySize } from "@redoubt/protocol";
import type { Horizon } from "@redoubt/shared";
import { messageOf } from "../../../archive/file-errors.ts";
import { archiveSegments, checkArchiveFolder } from "../../../node-agent/requests/archive-segments.ts";
import { serialQueue } from "../../../runtime/async/promises.ts";
import { idempotencyWindowOf } from "../../../runtime/configuration/idempotency-window.ts";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import { lacksHistory, type ServerView } from "../../membership/views.ts";
import type { Finding } from "../../overview/health/finding.ts";
import type { Agents } from "../nodes/agents.ts";
import type { NodeRecords } from "../nodes/node-records.ts";
import { type DiskSamples, growthOf, readDiskSamples } from "./growth.ts";
import { type Holds, isDeadlineNear } from "./holds/holds.ts";
import { type HoldOfHistory, HorizonMover } from "./horizon-mover.ts";
import { changedPolicy, isOn, type PolicyChange, policySchema, RETENTION_OFF } from "./policy.ts";
import type { DiskGrowth, HistoryHold, ReplicaRetention, RetentionOverview, RetentionPolicy } from "./types.ts";

const SETTING = "retention";
const AGENT_TIMEOUT_MS = 5_000;

export interface RetentionParts extends BaseParts<"server" | "cluster" | "database" | "registry" | "state"> {
  readonly nodes: NodeRecords;
  readonly agents: Agents;
  readonly holds: Pick<Holds, "ofHistory" | "findings">;
}

const countersOf = ({ state, health }: ServerView): Readonly<Record<string, number>> | undefined =>
  state === "up" || state === "starting" ? health?.counters : undefined;

export class Retention {
  readonly mover: HorizonMover;
  readonly #parts: RetentionParts;
  readonly #windowMs: number;
  /** By replica. */
  #archiveProblems = new Map<string, string | null>();
  #policy: RetentionPolicy = RETENTION_OFF;
  /** The hold that needs the oldest history, while there is an age limit. */
  #oldestHold: HoldOfHistory | undefined;
  #samples: DiskSamples = new Map();
  readonly #serially = serialQueue();

  constructor(parts: RetentionParts, jobs: () => readonly HistoryHold[]) {
    this.#parts = parts;
    this.#windowMs = idempotencyWindowOf(parts.cluster.settings);
    this.mover = new HorizonMover({
      windowMs: this.#windowMs,
      sendToMasters: (message) => {
        for (const master of parts.state.masters) parts.server.send(master, message);
      },
      sizes: () => this.#sizes(),
      regulatorWall: () =>
        parts.registry
          .of("traffic-regulator")
          .map((view) => countersOf(view)?.clockMs)
          .find(Boolean),
      holds: () => parts.holds.ofHistory(),
      jobs,
      tasks: () => this.#replicas.flatMap(({ progress }) => progress ?? []),
    });
  }

  async open(): Promise<void> {
    const { settings } = await this.#parts.database.opening;
    this.#policy = policySchema.safeParse(settings.get(SETTING)).data ?? RETENTION_OFF;
  }

  /** Changes are applied one after the other, because each may leave out fields. */
  change(change: PolicyChange, actor: Actor): Promise<RetentionOverview> {
    return this.#serially(async () => {
      const policy = changedPolicy(this.#policy, change, actor, this.#windowMs);
      if (typeof change.archiveFolder === "string") await this.#checkFolder(change.archiveFolder);
      await this.#parts.database.answering((store) => store.settings.set(SETTING, policy, actor.name, new Date()));
      this.#policy = policy;
      this.#archiveProblems = new Map();
      // This also withdraws a move that is under way.
      await this.mover.step(() => this.#policy);
      return this.show();
    });
  }

  async #checkFolder(folder: string): Promise<void> {
    for (const node of new Set(this.#replicas.map((view) => view.node)))
      await this.#parts.agents
        .ask(node, checkArchiveFolder, folder, { timeoutMs: AGENT_TIMEOUT_MS })
        .catch((error: unknown) => {
          throw new AdministrationError("refused", `${messageOf(error)}. Nothing was changed.`, "archiveFolder");
        });
  }

  /** A cluster that never used retention asks its masters nothing. */
  async moveHorizon(): Promise<void> {
    const isUnknown = this.#sizes().some(({ horizon }) => horizon > (this.horizon?.slot ?? 0));
    const { movingTo, problem } = this.mover;
    if (isOn(this.#policy) || isUnknown || movingTo !== null || problem !== null)
      await this.mover.step(() => this.#policy);
  }

  /** Agents are asked whatever their replicas report: a replica may lie, and a broken folder should be found early. */
  async archive(): Promise<void> {
    const { cluster, agents, registry } = this.#parts;
    const policy = this.#policy;
    const folder = policy.archiveFolder;
    if (folder === null) return;
    const asked = this.#replicas
      .filter(({ node }) => registry.node(node)?.state === "up")
      .filter((view) => isOn(policy) || countersOf(view)?.unarchivedSegments !== 0)
      .map(async ({ server, node }): Promise<[string, string | null]> => {
        const order = { server, cluster: cluster.name, folder };
        return [
          server,
          await agents.ask(node, archiveSegments, order, { timeoutMs: AGENT_TIMEOUT_MS }).catch(messageOf),
        ];
      });
    const problems = new Map(await Promise.all(asked));
    if (policy === this.#policy) this.#archiveProblems = problems;
  }

  /** Looks for holds before they take effect, so that they can be reported in time. */
  async watchHolds(): Promise<void> {
    [this.#oldestHold] = this.#policy.maxAgeMs === null ? [] : await this.#parts.holds.ofHistory();
  }

  async measureGrowth(): Promise<void> {
    const figures = this.#parts.database.store?.healthFigures;
    if (figures) this.#samples = await readDiskSamples(figures, Date.now());
  }

  /** Undefined if nothing was dropped, or no master has said so yet. */
  get horizon(): Horizon | undefined {
    return this.mover.status?.horizon ?? undefined;
  }

  show(): RetentionOverview {
    const { movingTo, hold, problem } = this.mover;
    const { horizon } = this;
    return {
      asOf: new Date().toISOString(),
      policy: this.#policy,
      idempotencyWindowMs: this.#windowMs,
      erasedWithinMs: erasureBoundOf(this.#policy),
      horizon: horizon ? { slot: horizon.slot, at: new Date(horizon.at).toISOString() } : null,
      movingTo,
      hold,
      problem,
      replicas: this.#replicas.map((view) => this.#describe(view)),
      disks: this.#disks(),
    };
  }

  get findings(): Finding[] {
    const failed = this.#replicas.flatMap((view): Finding[] => {
      const { server: subject, problem: detail } = this.#describe(view);
      const title = `Retention fails on ${subject}`;
      return detail
        ? [{ kind: "retention-failed", subject, level: "warning", severity: "warning", title, detail }]
        : [];
    });
    return [...failed, ...this.#delay, ...this.#parts.holds.findings];
  }

  /** The hold that keeps history beyond its limit, or soon will. */
  get #delay(): Finding[] {
    const about = { kind: "retention-held", subject: "history", level: "warning", severity: "warning" } as const;
    const { hold } = this.mover;
    if (hold !== null && hold.reason !== "idempotency-window" && hold.reason !== "job")
      return [{ ...about, title: "History is kept beyond its limit", detail: hold.text }];
    const { maxAgeMs } = this.#policy;
    if (!this.#oldestHold || maxAgeMs === null) return [];
    const { historyFrom, text: detail } = this.#oldestHold;
    const dueAt = historyFrom + maxAgeMs;
    const when = dueAt > Date.now() ? ` from ${new Date(dueAt).toISOString()}` : "";
    const title = `History will be kept beyond its limit${when}`;
    return isDeadlineNear(dueAt, maxAgeMs) ? [{ ...about, title, detail }] : [];
  }

  get #replicas(): ServerView[] {
    const views = [...this.#parts.registry.of("state-replica")];
    return views.sort((one, other) => one.server.localeCompare(other.server, "en", { numeric: true }));
  }

  #sizes(): HistorySize[] {
    return this.#replicas.flatMap((view): HistorySize[] => {
      const counters = countersOf(view) ?? {};
      const { horizonSlot, historyBytes = 0, markSlot = 0, bytesSinceMark = 0, snapshotSlot = 0 } = counters;
      if (horizonSlot === undefined || view.health?.role !== "member" || lacksHistory(view)) return [];
      return [{ horizon: horizonSlot, bytes: historyBytes, mark: markSlot, bytesSinceMark, begun: snapshotSlot }];
    });
  }

  #describe(view: ServerView): ReplicaRetention {
    const { server, node } = view;
    const counters = countersOf(view) ?? {};
    const ofArchive = this.#archiveProblems.get(server);
    const ofSnapshot =
      counters.snapshotFailed === 1 ? "it could not write a snapshot or drop history; see its log" : null;
    return {
      server,
      node,
      horizonSlot: counters.horizonSlot ?? null,
      historyBytes: counters.historyBytes ?? null,
      snapshotBytes: counters.snapshotBytes ?? null,
      unarchivedSegments: counters.unarchivedSegments ?? null,
      ...(view.progress?.task === "snapshot" && { progress: view.progress }),
      problem: ofArchive ? `dropped segments cannot be archived: ${ofArchive}` : ofSnapshot,
    };
  }

  /** The nodes of the first host share a data folder. */
  #disks(): DiskGrowth[] {
    const { registry, nodes } = this.#parts;
    const local = registry.nodes.filter(({ name }) => nodes.isLocal(name));
    const joined = registry.nodes.filter(({ name }) => !nodes.isLocal(name));
    return [local, ...joined.map((node) => [node])].flatMap((machine) => {
      const disk = machine.find((node) => node.state === "up" && node.disk)?.disk;
      return disk ? [growthOf({ nodes: machine.map(({ name }) => name), ...disk }, this.#samples)] : [];
    });
  }
}
