/**
 * Deployed application versions: the bundle that admits requests, its predecessor, and the history.
 *
 * A deploy or rollback takes these steps in order: the router writes the audit entry, every running server gets the
 * bundle, the database is updated, and the regulator is sent the new version. After a crash between any two steps,
 * either the old or the new version is active, and servers know both. A version with other indexes takes over through
 * index-builds.ts instead.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { type ContractJson, hasWork, type StoredPart } from "@redoubt/application/internal";
import type { ManagerOpening } from "@redoubt/database";
import type { LoadedApplication } from "../../../applications/load-application.ts";
import type { ClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { RunningAction } from "../../cluster/jobs/long-actions.ts";
import type { RegulatorLink } from "../../links/regulator-link.ts";
import type { Membership } from "../../membership/membership.ts";
import type { Registry } from "../../membership/registry.ts";
import type { ManagerFeed } from "../../storage/feed.ts";
import type { MemoryPart } from "../../storage/memory.ts";
import { BundleStore } from "./bundle-store.ts";
import { type ApplicationStatusMessage, describeBreakers, describeContract, otherBundles } from "./describe.ts";
import { type IndexBuildParts, IndexBuilds } from "./index-builds.ts";
import { deploymentOf, loadedBy, notLoadedOn, POLL_MS, untilLoaded } from "./loading.ts";
import type { StoredObjects } from "./stored-schemas.ts";
import type { ApplicationCheck, ApplicationsStatus, ApplicationVersion, IndexBuild, Proposal } from "./types.ts";
import { storeUpload } from "./uploads.ts";
import { candidateProblems, incompatible, notActivated, unaccepted, VersionChecks } from "./version-check.ts";
import { publishedVersions, type RecordedVersion, type VersionState, versionStateSchema } from "./version-state.ts";

const SETTING = "applications";
const ADMIT_LIMIT_MS = 15_000;
/** An operation counts as in use for this long after its last request. */
const IN_USE_MS = 24 * 3_600_000;
/** A call waits this long for a change of indexes. After that, it is answered while the change goes on. */
const BUILD_WAIT_MS = 2_000;
/** Longer than one request of a build may take. */
const CANCEL_WAIT_MS = 20_000;

type Action = "deployed" | "rolled-back";

export interface ApplicationVersionsParts extends IndexBuildParts {
  readonly cluster: Pick<ClusterFile, "application" | "createdAt" | "development">;
  readonly objects: StoredObjects;
  readonly memory: MemoryPart<"applications">;
  readonly membership: Pick<Membership, "version" | "applicationsChanged">;
  readonly registry: Pick<Registry, "node" | "nodes" | "servers">;
  readonly regulator: Pick<RegulatorLink, "configure" | "readLog">;
  readonly feed: Pick<ManagerFeed, "record">;
}

export class ApplicationVersions {
  readonly #parts: ApplicationVersionsParts;
  #state: VersionState;
  #loading: string | undefined;
  #loadingCandidate: string | undefined;
  readonly #bundles: BundleStore;
  readonly #checks: VersionChecks;
  readonly #builds: IndexBuilds;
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
    this.#bundles = new BundleStore(parts.folder);
    this.#checks = new VersionChecks({
      ...parts,
      bundles: this.#bundles,
      deployed: () => this.deployed,
      inProgress: () => Object.keys(this.#status?.inProgress ?? {}),
      nextBuild: () => this.#builds.nextNumber,
    });
    this.#builds = new IndexBuilds(parts, {
      order: () => this.#state.choice.order,
      status: () => this.#status,
      notLoadedOn: (hash) => notLoadedOn(parts, hash),
      publish: () => this.#publish(),
      contractOf: (hash) => this.contractOf(hash),
      deployed: () => this.deployed,
      pageRemover: (number) => this.#bundles.pageRemover(this.deployed, number),
      commit: async ({ choice, source, by, action }) => {
        const previous = this.current;
        await this.#record(choice, source, by);
        this.#recordChange(action, by, previous);
      },
    });
  }

  /** The database holds the administrators' choice, so it survives the loss of this manager's file. */
  open({ settings }: Pick<ManagerOpening, "settings">): void {
    const stored = versionStateSchema.safeParse(settings.get(SETTING));
    if (stored.success) {
      const { candidate, ...deployed } = stored.data;
      // A backup does not include the candidate's bundle.
      this.#state = candidate !== undefined && existsSync(join(this.#parts.folder, candidate)) ? stored.data : deployed;
    }
    this.#builds.open({ settings });
    if (stored.success || this.#builds.describe()) this.#publish();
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
  get contracts(): ContractJson[] {
    const { deployed, candidate } = this;
    return [...deployed, ...(candidate === undefined ? [] : [candidate])].map((hash) => this.contractOf(hash));
  }

  get actions(): RunningAction[] {
    const loading = this.#loading ?? this.#loadingCandidate;
    if (loading !== undefined) return [deploymentOf(this.#parts, loading, false)];
    return (this.#status?.order ?? 0) < this.#chosenOrder ? [deploymentOf(this.#parts, this.current, true)] : [];
  }

  get failedBuild(): IndexBuild | undefined {
    return this.#builds.failed;
  }

  contractOf(hash: string): ContractJson {
    return this.#bundles.contractOf(hash);
  }

  /** Loads the bundle with this content address from this node. Throws unless it is intact. */
  bundle(hash: string): LoadedApplication {
    return this.#bundles.bundle(hash);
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

  /** All deployed versions, the circuit breaker state and the rollback to the previous or the named version. */
  async overview(to = this.#state.choice.replaces): Promise<ApplicationsStatus> {
    const { current } = this.#state.choice;
    const isOffered = to !== undefined && to !== current && this.deployed.includes(to);
    const { candidate } = this;
    const build = this.#builds.describe();
    const sources = this.#state.versions.flatMap(({ source }) => source ?? []);
    return {
      asOf: new Date().toISOString(),
      current,
      versions: this.#state.versions.map((recorded) => this.#describe(recorded)).reverse(),
      candidate: candidate === undefined ? null : { hash: candidate, version: this.contractOf(candidate).version },
      breakers: describeBreakers(this.#status),
      rollback: isOffered ? await this.#checks.rollback(to, current) : null,
      bundles: await otherBundles(this.#parts.folder, new Set([current, ...sources])),
      ...(build && { build }),
    };
  }

  upload(hash: string, content: string): Promise<void> {
    return storeUpload(this.#parts.folder, hash, content);
  }

  async check({ hash, breaking = false, accept = [] }: Proposal): Promise<ApplicationCheck> {
    return this.#checks.deployment(hash, this.current, {
      accept,
      isInUse: (operation) => Date.now() - (this.#status?.lastUsed[operation] ?? 0) < IN_USE_MS,
      hasNoClients: breaking && this.#parts.cluster.development,
    });
  }

  /** Requests are admitted under this bundle when it resolves, unless its state is `building`. */
  async deploy(proposal: Proposal & { trialRequests: number }, actor: Actor): Promise<ApplicationVersion> {
    const { hash, trialRequests } = proposal;
    const { problems, comparedWith } = await this.check(proposal);
    if (problems.length > 0) throw incompatible("The deployment is refused", problems);
    return this.#choose({ hash, from: comparedWith }, { replaces: comparedWith, trialRequests }, actor, "deployed");
  }

  /** Deploys the active version again, with these indexes built anew. The rollback target stays. */
  async rebuild(damaged: readonly StoredPart[], actor: Actor): Promise<ApplicationVersion> {
    const { current, ...choice } = this.#state.choice;
    this.#checks.requireRebuildable(current, damaged);
    return this.#choose({ hash: current, from: current, damaged }, { ...choice, trialRequests: 0 }, actor, "deployed");
  }

  async cancelBuild({ name }: Actor): Promise<IndexBuild> {
    await this.#builds.cancel(name);
    const [job] = this.#builds.jobs.running;
    await job?.untilEnded(CANCEL_WAIT_MS);
    const build = this.#builds.describe() as IndexBuild;
    if (build.state === "done") {
      await job?.save({ cancelledBy: undefined });
      throw new AdministrationError("conflict", "The version was activated just before.");
    }
    if (build.state === "building")
      throw new AdministrationError("unavailable", `It is cancelled, but has not stopped yet: ${build.detail}.`);
    return build;
  }

  /** Has every server load the bundle for replays, in place of the previous candidate. Returns its check. */
  async loadCandidate(hash: string, actor: Actor): Promise<ApplicationCheck> {
    if (this.#state.versions.some((version) => version.hash === hash || version.source === hash))
      throw new AdministrationError("conflict", "This version has been deployed, so it is loaded already.", "hash");
    const [check, takeover] = [await this.check({ hash }), this.#checks.takeover(hash)];
    const fatal = candidateProblems(check, takeover);
    if (fatal.length > 0) throw incompatible("The contract does not fit the stored objects", fatal);
    await this.#setCandidate(await this.#bundles.serving(takeover), actor);
    return check;
  }

  async unloadCandidate(actor: Actor): Promise<void> {
    if (this.candidate === undefined) throw new AdministrationError("conflict", "No candidate is loaded.");
    await this.#setCandidate(undefined, actor);
  }

  #beginChange(): void {
    this.#builds.jobs.admit();
    if (this.#isBusy)
      throw new AdministrationError("conflict", "Another version is being deployed or loaded at this moment.");
    this.#isBusy = true;
  }

  async #setCandidate(candidate: string | undefined, actor: Actor): Promise<void> {
    this.#beginChange();
    try {
      this.#loadingCandidate = candidate;
      this.#publish();
      if (candidate !== undefined) await untilLoaded(this.#parts, candidate);
      const { choice, versions } = this.#state;
      const state: VersionState = { choice, versions, ...(candidate === undefined ? {} : { candidate }) };
      await this.#parts.database.answering((store) => store.settings.set(SETTING, state, actor.name, new Date()));
      this.#state = state;
    } finally {
      this.#isBusy = false;
      this.#loadingCandidate = undefined;
      this.#publish();
    }
  }

  /** Switches to the previous or the named version in one step. Resolves as {@link deploy} does. */
  async rollBack(to: string | undefined, actor: Actor, accept: readonly string[] = []): Promise<ApplicationVersion> {
    const { choice, versions } = this.#state;
    const target = to ?? choice.replaces;
    if (target === undefined) throw new AdministrationError("refused", "There is no previous version to roll back to.");
    if (!versions.some(({ hash }) => hash === target))
      throw new AdministrationError("not-found", "to: this version was never deployed; deploy it.", "to");
    if (this.#bundles.sourceOf(target).hash === this.#bundles.sourceOf(choice.current).hash)
      throw new AdministrationError("conflict", "This version is already serving.", "to");
    const { possible, sentence, consents } = await this.#checks.rollback(target, choice.current);
    if (!possible) throw new AdministrationError("refused", sentence, "to");
    const missing = unaccepted(consents, accept);
    if (missing.length > 0) throw incompatible("The rollback needs your consent", missing, "accept");
    return this.#choose({ hash: target, from: choice.current }, { trialRequests: 0 }, actor, "rolled-back");
  }

  #describe({ hash, deployedAt, deployedBy }: RecordedVersion): ApplicationVersion {
    const { choice } = this.#state;
    const { loaded, missing } = loadedBy(this.#parts, hash);
    const isCurrent = hash === choice.current;
    const inactive = hash === this.#loading ? "loading" : hash === choice.replaces ? "previous" : "retired";
    const trial = isCurrent && this.#status?.order === choice.order ? this.#status.trial : null;
    return {
      hash,
      ...describeContract(this.#bundles.load(hash)),
      state: isCurrent ? "current" : inactive,
      deployedAt: new Date(deployedAt).toISOString(),
      deployedBy,
      trial: trial && trial.requests < trial.of ? trial : null,
      servers: { loaded: loaded.length, of: loaded.length + missing.length },
    };
  }

  async #choose(
    { hash, from, damaged }: { hash: string; from: string; damaged?: readonly StoredPart[] },
    terms: Pick<VersionState["choice"], "replaces" | "trialRequests">,
    { name: by }: Actor,
    action: Action,
  ): Promise<ApplicationVersion> {
    if (from !== this.current) throw new AdministrationError("conflict", "Another version was activated meanwhile.");
    this.#beginChange();
    try {
      const takeover = await this.#checks.activation(hash, from, damaged);
      const { source, change } = takeover;
      const [previous, current] = [this.current, await this.#bundles.serving(takeover)];
      const choice = { ...terms, current, order: this.#state.choice.order + 1 };
      if (hasWork(change)) {
        const builder = await this.#bundles.builder(takeover);
        const { version } = change.contract;
        await this.#builds.start({ ...builder, action, by, choice, source, version, startedAt: Date.now() });
        await this.#builds.jobs.running[0]?.untilEnded(BUILD_WAIT_MS);
        const build = this.#builds.describe() as IndexBuild;
        if (build.state === "failed" || build.state === "cancelled") throw notActivated(build);
      } else {
        this.#loading = current;
        this.#publish();
        await untilLoaded(this.#parts, current);
        await this.#record(choice, source, by);
        await this.#isAdmitting(current, choice.order);
        this.#recordChange(action, by, previous);
      }
      const recorded = this.#state.versions.at(-1);
      if (recorded?.hash === current) return this.#describe(recorded);
      return { ...this.#describe({ hash: current, deployedAt: Date.now(), deployedBy: by }), state: "building" };
    } finally {
      this.#isBusy = false;
      if (this.#loading !== undefined) {
        this.#loading = undefined;
        this.#publish();
      }
    }
  }

  async #record(choice: VersionState["choice"], source: string, by: string): Promise<void> {
    const { current: hash } = choice;
    const recorded = { hash, ...(source !== hash && { source }), deployedAt: Date.now(), deployedBy: by };
    const state = { choice, versions: [...this.#state.versions.filter((version) => version.hash !== hash), recorded] };
    await this.#parts.database.answering((store) => store.settings.set(SETTING, state, by, new Date()));
    this.#state = state;
    this.#chosenOrder = choice.order;
    this.#loading = undefined;
    this.#publish();
  }

  /** Publishes to servers through the directory, to node disks through the membership, and to the regulator. */
  #publish(): void {
    const { memory, membership, regulator } = this.#parts;
    const published = publishedVersions(this.#state, {
      inProgress: Object.keys(this.#status?.inProgress ?? {}),
      loading: this.#loading,
      candidate: this.#loadingCandidate ?? this.#state.candidate,
      builds: this.#builds.bundles,
      proposed: this.#builds.proposed,
    });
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

  #recordChange(action: Action | "trial-passed", by: string, previous?: string): void {
    const { current, replaces } = this.#state.choice;
    const { version } = this.contractOf(current);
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
