/**
 * Deployed application versions: the bundle that admits requests, its predecessor, and the history.
 *
 * A deploy or rollback takes these steps in order: the router writes the audit entry, every running server gets the
 * bundle, the database is updated, and the regulator is sent the new version. After a crash between any two steps,
 * either the old or the new version is active, and servers know both.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { compareContracts } from "@redoubt/application";
import type { ManagerOpening } from "@redoubt/database";
import { z } from "zod";
import { loadApplication, type LoadedApplication } from "../../applications/load-application.ts";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { type Actor, AdministrationError } from "../api/actor.ts";
import type { RegulatorLink } from "../links/regulator-link.ts";
import type { RunningAction } from "../long-actions/long-actions.ts";
import type { Membership } from "../membership/membership.ts";
import type { Registry } from "../membership/registry.ts";
import type { ManagerDatabase } from "../storage/database.ts";
import type { ManagerFeed } from "../storage/feed.ts";
import type { MemoryFile } from "../storage/memory.ts";
import {
  type ApplicationStatusMessage,
  describeBreakers,
  describeObjects,
  describeOperations,
  describeRollback,
  otherBundles,
} from "./describe.ts";
import { deploymentOf, loadedBy, POLL_MS, untilLoaded } from "./loading.ts";
import type { ApplicationCheck, ApplicationsStatus, ApplicationVersion, RollbackOffer } from "./types.ts";
import { storeUpload } from "./uploads.ts";

const SETTING = "applications";
const ADMIT_LIMIT_MS = 15_000;
/** An operation counts as in use for this long after its last request. */
const IN_USE_MS = 24 * 3_600_000;
const HASH = /^[0-9a-f]{64}$/;

const recordedSchema = z.object({
  hash: z.string().regex(HASH),
  deployedAt: z.number(),
  deployedBy: z.string(),
});
const choiceSchema = z.object({
  order: z.int(),
  current: z.string().regex(HASH),
  replaces: z.string().regex(HASH).optional(),
  trialRequests: z.int(),
});
const stateSchema = z.object({
  choice: choiceSchema,
  versions: z.array(recordedSchema),
  candidate: z.string().regex(HASH).optional(),
});

type RecordedVersion = z.infer<typeof recordedSchema>;
type State = z.infer<typeof stateSchema>;

export interface ApplicationVersionsParts {
  readonly cluster: Pick<ClusterFile, "application" | "createdAt">;
  readonly folder: string;
  readonly memory: Pick<MemoryFile, "value" | "write">;
  readonly database: Pick<ManagerDatabase, "answering">;
  readonly membership: Pick<Membership, "version" | "applicationsChanged">;
  readonly registry: Pick<Registry, "node" | "nodes" | "servers">;
  readonly regulator: Pick<RegulatorLink, "configure">;
  readonly feed: Pick<ManagerFeed, "record">;
}

export class ApplicationVersions {
  readonly #parts: ApplicationVersionsParts;
  #state: State;
  #loading: string | undefined;
  #loadingCandidate: string | undefined;
  readonly #contracts = new Map<string, LoadedApplication["contract"]>();
  #isBusy = false;
  /** The order number of the last version that this manager made active. */
  #chosenOrder = 0;
  #status: ApplicationStatusMessage | undefined;
  /** The order number of the last version whose canary period was reported as passed. */
  #passedOrder = 0;

  constructor(parts: ApplicationVersionsParts) {
    this.#parts = parts;
    const { cluster, memory } = parts;
    this.#state = {
      choice: memory.value.applications?.choice ?? { order: 0, current: cluster.application, trialRequests: 0 },
      versions: [{ hash: cluster.application, deployedAt: cluster.createdAt, deployedBy: "first start" }],
    };
  }

  /** The database holds the administrators' choice, so it survives the loss of this manager's file. */
  open({ settings }: Pick<ManagerOpening, "settings">): void {
    const stored = stateSchema.safeParse(settings.get(SETTING));
    if (!stored.success) return;
    const { candidate, ...deployed } = stored.data;
    // A backup does not include the candidate's bundle.
    this.#state = candidate !== undefined && existsSync(join(this.#parts.folder, candidate)) ? stored.data : deployed;
    this.#publish();
  }

  /** Content address of the version that admits requests. */
  get current(): string {
    return this.#state.choice.current;
  }

  /** Content addresses of all versions that were deployed, the current one last. */
  get deployed(): readonly string[] {
    return this.#state.versions.map(({ hash }) => hash);
  }

  /** Content address of the version that is loaded only for replays. A deploy or a rollback unloads it. */
  get candidate(): string | undefined {
    return this.#state.candidate;
  }

  /** The contracts of all deployed versions and of the candidate. */
  get contracts(): LoadedApplication["contract"][] {
    const { deployed, candidate } = this;
    return [...deployed, ...(candidate === undefined ? [] : [candidate])].map((hash) => this.contractOf(hash));
  }

  get actions(): RunningAction[] {
    const loading = this.#loading ?? this.#loadingCandidate;
    if (loading !== undefined) return [deploymentOf(this.#parts, loading, false)];
    return (this.#status?.order ?? 0) < this.#chosenOrder ? [deploymentOf(this.#parts, this.current, true)] : [];
  }

  contractOf(hash: string): LoadedApplication["contract"] {
    const contract = this.#contracts.get(hash) ?? this.bundle(hash).contract;
    this.#contracts.set(hash, contract);
    return contract;
  }

  /** Loads the bundle with this content address from this node. Throws unless it is intact. */
  bundle(hash: string): LoadedApplication {
    try {
      return loadApplication(join(this.#parts.folder, hash));
    } catch {
      throw new AdministrationError("not-found", `hash: there is no intact bundle ${hash} on this node.`, "hash");
    }
  }

  take(status: ApplicationStatusMessage): void {
    const before = this.#status;
    this.#status = status;
    const { trial, order } = status;
    if (trial && trial.requests >= trial.of && order > this.#passedOrder && order === this.#state.choice.order) {
      this.#passedOrder = order;
      if (before?.order === order && before.trial && before.trial.requests < trial.of)
        this.#recordChange("trial-passed", "traffic");
    }
    // A version without requests in progress needs no workers, unless it is the rollback target.
    const inProgress = Object.keys(status.inProgress).sort().join();
    if (before && inProgress !== Object.keys(before.inProgress).sort().join() && this.#state.choice.order > 0)
      this.#publish();
  }

  /** All deployed versions, the circuit breaker state and the available rollback. */
  async overview(): Promise<ApplicationsStatus> {
    const { current, replaces } = this.#state.choice;
    const { candidate } = this;
    return {
      asOf: new Date().toISOString(),
      current,
      versions: this.#state.versions.map((recorded) => this.#describe(recorded)).reverse(),
      candidate: candidate === undefined ? null : { hash: candidate, version: this.contractOf(candidate).version },
      breakers: describeBreakers(this.#status),
      rollback: replaces === undefined ? null : this.#offer(replaces),
      bundles: await otherBundles(this.#parts.folder, new Set([current])),
    };
  }

  upload(hash: string, content: string): Promise<void> {
    return storeUpload(this.#parts.folder, hash, content);
  }

  /** Compares a bundle on the manager's node with the current version. */
  async check(hash: string): Promise<ApplicationCheck> {
    const { current } = this.#state.choice;
    const next = this.bundle(hash).contract;
    const before = this.bundle(current).contract;
    const { problems, notes, rollback } = compareContracts(before, next, {
      isInUse: (operation) => Date.now() - (this.#status?.lastUsed[operation] ?? 0) < IN_USE_MS,
    });
    return {
      hash,
      version: next.version,
      comparedWith: current,
      problems: [...problems],
      notes: [...notes],
      rollback: { possible: rollback.isPossible, sentence: rollback.sentence },
    };
  }

  /** Requests are admitted under this bundle when it resolves. Refuses an incompatible contract. */
  async deploy(
    { hash, trialRequests }: { readonly hash: string; readonly trialRequests: number },
    actor: Actor,
  ): Promise<ApplicationVersion> {
    const { problems } = await this.check(hash);
    if (problems.length > 0) throw incompatible("The contract is incompatible", problems);
    const { current } = this.#state.choice;
    return this.#choose({ current: hash, replaces: current, trialRequests }, actor, "deployed");
  }

  /**
   * Has every server load the bundle for replays, in place of the previous candidate. Its operations may differ from the
   * current ones in any way, but it must fit the stored objects. Returns what would stand in the way of deploying it.
   */
  async loadCandidate(hash: string, actor: Actor): Promise<ApplicationCheck> {
    if (this.deployed.includes(hash))
      throw new AdministrationError("conflict", "This version has been deployed, so it is loaded already.", "hash");
    const check = await this.check(hash);
    const fatal = check.problems.filter(
      ({ where, field }) => where.startsWith("object ") || (where === "contract" && field === "name"),
    );
    if (fatal.length > 0) throw incompatible("The contract does not fit the stored objects", fatal);
    await this.#setCandidate(hash, actor);
    return check;
  }

  async unloadCandidate(actor: Actor): Promise<void> {
    if (this.candidate === undefined) throw new AdministrationError("conflict", "No candidate is loaded.");
    await this.#setCandidate(undefined, actor);
  }

  async #setCandidate(candidate: string | undefined, actor: Actor): Promise<void> {
    if (this.#isBusy) throw busy();
    this.#isBusy = true;
    try {
      this.#loadingCandidate = candidate;
      this.#publish();
      if (candidate !== undefined) await untilLoaded(this.#parts, candidate);
      const { choice, versions } = this.#state;
      const state: State = { choice, versions, ...(candidate === undefined ? {} : { candidate }) };
      await this.#parts.database.answering((store) => store.settings.set(SETTING, state, actor.name, new Date()));
      this.#state = state;
    } finally {
      this.#isBusy = false;
      this.#loadingCandidate = undefined;
      this.#publish();
    }
  }

  /** Switches to the previous or the named version in one step. Resolves when that version admits requests. */
  async rollBack(to: string | undefined, actor: Actor): Promise<ApplicationVersion> {
    const { choice, versions } = this.#state;
    const target = to ?? choice.replaces;
    if (target === undefined) throw new AdministrationError("refused", "There is no previous version to roll back to.");
    if (!versions.some(({ hash }) => hash === target))
      throw new AdministrationError("not-found", "to: this version was never deployed; deploy it.", "to");
    if (target === choice.current) throw new AdministrationError("conflict", "This version is already serving.", "to");
    const { possible, sentence } = this.#offer(target);
    if (!possible) throw new AdministrationError("refused", sentence, "to");
    return this.#choose({ current: target, trialRequests: 0 }, actor, "rolled-back");
  }

  #offer(to: string): RollbackOffer {
    return describeRollback(to, this.bundle(to).contract, this.bundle(this.#state.choice.current).contract);
  }

  #describe({ hash, deployedAt, deployedBy }: RecordedVersion): ApplicationVersion {
    const { contract } = this.bundle(hash);
    const { choice } = this.#state;
    const { loaded, missing } = loadedBy(this.#parts, hash);
    const isCurrent = hash === choice.current;
    const trial = isCurrent && this.#status?.order === choice.order ? this.#status.trial : null;
    return {
      hash,
      name: contract.name,
      title: contract.title,
      version: contract.version,
      state: isCurrent
        ? "current"
        : hash === this.#loading
          ? "loading"
          : hash === choice.replaces
            ? "previous"
            : "retired",
      deployedAt: new Date(deployedAt).toISOString(),
      deployedBy,
      trial: trial && trial.requests < trial.of ? trial : null,
      operations: describeOperations(contract),
      objects: describeObjects(contract),
      servers: { loaded: loaded.length, of: loaded.length + missing.length },
    };
  }

  async #choose(
    next: Omit<State["choice"], "order">,
    actor: Actor,
    action: "deployed" | "rolled-back",
  ): Promise<ApplicationVersion> {
    if (this.#isBusy) throw busy();
    this.#isBusy = true;
    const { current: hash } = next;
    try {
      this.#loading = hash;
      this.#publish();
      await untilLoaded(this.#parts, hash);
      const order = this.#state.choice.order + 1;
      const recorded = { hash, deployedAt: Date.now(), deployedBy: actor.name };
      const versions = [...this.#state.versions.filter((version) => version.hash !== hash), recorded];
      const state: State = { choice: { ...next, order }, versions };
      await this.#parts.database.answering((store) => store.settings.set(SETTING, state, actor.name, new Date()));
      const previous = this.#state.choice.current;
      this.#state = state;
      this.#chosenOrder = order;
      this.#loading = undefined;
      this.#publish();
      await this.#isAdmitting(hash, order);
      this.#recordChange(action, actor.name, previous);
      return this.#describe(recorded);
    } finally {
      this.#isBusy = false;
      if (this.#loading !== undefined) {
        this.#loading = undefined;
        this.#publish();
      }
    }
  }

  /** Publishes to servers through the directory, to node disks through the membership, and to the regulator. */
  #publish(): void {
    const { memory, membership, regulator } = this.#parts;
    const { choice, versions } = this.#state;
    const inProgress = Object.keys(this.#status?.inProgress ?? {}).filter((hash) => HASH.test(hash));
    const loading = this.#loading === undefined ? [] : [this.#loading];
    const known = new Set([...versions.map(({ hash }) => hash), ...loading]);
    const ready = new Set([
      choice.current,
      ...(choice.replaces === undefined ? [] : [choice.replaces]),
      ...loading,
      ...inProgress.filter((hash) => known.has(hash)),
    ]);
    const candidate = this.#loadingCandidate ?? this.#state.candidate;
    const published = {
      known: [...known],
      ready: [...ready],
      ...(candidate === undefined ? {} : { candidate }),
      ...(choice.order > 0 ? { choice } : {}),
    };
    if (JSON.stringify(published) === JSON.stringify(memory.value.applications)) return;
    memory.value.applications = published;
    memory.write();
    membership.applicationsChanged();
    regulator.configure();
  }

  async #isAdmitting(hash: string, order: number): Promise<void> {
    const limit = performance.now() + ADMIT_LIMIT_MS;
    while (this.#status?.current !== hash || this.#status.order !== order) {
      if (performance.now() > limit) {
        const text =
          "The change is recorded. The traffic regulator has not confirmed it yet, and will apply it when it is back.";
        throw new AdministrationError("unavailable", text);
      }
      await pause(POLL_MS);
    }
  }

  #recordChange(action: "deployed" | "rolled-back" | "trial-passed", by: string, previous?: string): void {
    const { current, replaces } = this.#state.choice;
    const { version } = this.bundle(current).contract;
    const cause =
      action === "trial-passed"
        ? "its trial has ended: the circuit breaker now counts only failures of the last minute"
        : "new requests use it; earlier ones finish on the version that admitted them";
    void this.#parts.feed.record({
      kind: "application.changed",
      severity: "notice",
      hash: current,
      version,
      previous: previous ?? replaces ?? null,
      action,
      by,
      cause,
    });
  }
}

const busy = (): AdministrationError =>
  new AdministrationError("conflict", "Another version is being deployed or loaded at this moment.");

function incompatible(title: string, problems: ApplicationCheck["problems"]): AdministrationError {
  const lines = problems.map(({ where, field, message }) => `${where}${field ? `, ${field}` : ""}: ${message}`);
  return new AdministrationError("refused", `${title}:\n${lines.join("\n")}`, "hash");
}
