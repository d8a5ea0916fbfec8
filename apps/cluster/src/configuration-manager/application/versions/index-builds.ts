/**
 * Runs the deployments that change indexes, one at a time, and afterwards deletes the index objects that are left over
 * (ADR 0046). Its state is in the database, so the next manager continues where this one stopped.
 */
import { join } from "node:path";
import { type ContractJson, madeLocalBy, storedTypes } from "@redoubt/application/internal";
import type { ManagerOpening } from "@redoubt/database";
import {
  BUILD_START,
  type BuildOutcome,
  type BuildProgress,
  type BuildSteps,
  buildIndexes,
  dropIndexes,
} from "@redoubt/protocol";
import { Countdown, INDEX_BUILD_OPERATION, INDEX_DROP_OPERATION } from "@redoubt/shared";
import { z } from "zod";
import { AdministrationError } from "../../api/actor.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import { type BuildLinks, type Caller, callBuilder, changeLister, countObjects } from "./build-calls.ts";
import {
  type Build,
  type BuildEnd,
  type BuildState,
  buildStateSchema,
  describeBuild,
  duplicatesSentence,
  stepOf,
} from "./build-state.ts";
import type { StoredHistory } from "./counter-audit.ts";
import { CounterChecks } from "./counter-checks.ts";
import type { ApplicationStatusMessage } from "./describe.ts";
import type { IndexBuild } from "./types.ts";
import { done, failed, type Job, LOST, type Status } from "../../cluster/jobs/job.ts";
import type { JobRunner, Jobs } from "../../cluster/jobs/runner.ts";
import { working } from "../../membership/waits.ts";

const SETTING = "index-builds";
const SAVE_MS = 1_000;
const POLL_MS = 10;
/** A build rests between its steps only if a client's request came within this time. */
const TRAFFIC_MS = 3_000;
const PLANNED_EARLIER = "an upgrade of Redoubt has changed which indexes it needs. Deploy it again.";

export interface IndexBuildParts extends BuildLinks {
  readonly database: Pick<ManagerDatabase, "answering">;
  readonly jobs: JobRunner;
  /** Of the bundles. */
  readonly folder: string;
  readonly history: () => StoredHistory;
}

/** What a build needs of the deployed versions. */
export interface BuildHost {
  /** Of the recorded version choice. */
  order(): number;
  status(): ApplicationStatusMessage | undefined;
  /** The servers and nodes that lack this bundle. */
  notLoadedOn(hash: string): readonly string[];
  /** Announces {@link IndexBuilds.bundles} and {@link IndexBuilds.proposed}. */
  publish(): void;
  contractOf(hash: string): ContractJson;
  /** The active version last. */
  deployed(): readonly string[];
  pageRemover(number: number): Promise<{ builder: string; prefixes: string[] } | undefined>;
  /** Records the choice that the regulator has accepted. */
  commit(build: Build): Promise<void>;
}

interface Work {
  readonly steps: BuildSteps;
  readonly caller: Omit<Caller, "order">;
  readonly isInterrupted: () => boolean;
  readonly withProgress: (progress: BuildProgress) => BuildState;
  /** Asked while requests are paused. False ends the work. */
  readonly maySwitch?: () => Promise<boolean>;
}

export class IndexBuilds {
  readonly #parts: IndexBuildParts;
  readonly #host: BuildHost;
  /** A job has the number of its build. */
  readonly jobs: Jobs<number>;
  readonly #cleanups: Jobs<null>;
  #state: BuildState = { last: 0, bundles: [], cleanups: [] };
  /** Changes of the state, one after another. */
  #saving: Promise<unknown> = Promise.resolve();
  #savedAt = 0;
  #mayHaveStoredPages = false;

  constructor(parts: IndexBuildParts, host: BuildHost) {
    this.#parts = parts;
    this.#host = host;
    this.jobs = parts.jobs.define("index-build", {
      schema: z.int(),
      step: async (job) => {
        if (job.data !== this.#state.last) return LOST;
        if (this.running) {
          const { source, scope } = this.running;
          const version = { bundle: join(parts.folder, source), contract: host.contractOf(source) };
          const counters = new CounterChecks({ ...version, history: parts.history, scanned: scope.scanned });
          await this.#end(await this.#build(job, this.running, counters).finally(() => counters.close()));
        }
        return this.#state.build?.end ?? LOST;
      },
      cancel: { needs: "application.rollback", run: (_job, { name }) => this.cancel(name) },
    });
    this.#cleanups = parts.jobs.define("index-cleanup", {
      schema: z.null(),
      step: (job) => this.#clean(job),
      poll: () => this.#startJobs(),
      isActive: ({ wait }) => wait?.state === "working",
      cancel: "it only deletes indexes that nothing uses.",
    });
  }

  open({ settings }: Pick<ManagerOpening, "settings">): void {
    this.#state = buildStateSchema.safeParse(settings.get(SETTING)).data ?? this.#state;
    this.#mayHaveStoredPages = !this.#state.hasQueuedStoredPages;
    this.#startJobs();
    this.jobs.open();
    this.#cleanups.open();
  }

  #startJobs(): void {
    const { last, cleanups, build } = this.#state;
    const startedBy = build?.by ?? "manager";
    if (build && !build.end) {
      const title = `The change of indexes for version ${build.version}`;
      this.jobs.start({ subject: String(last), title, startedBy, startedAt: build.startedAt, data: last });
    } else if (this.#mayHaveStoredPages) void this.#queueStoredPages();
    if (cleanups.length > 0) this.#cleanups.start({ title: "The removal of unused indexes", startedBy, data: null });
  }

  /** After a failure, the next poll tries again. */
  async #queueStoredPages(): Promise<void> {
    this.#mayHaveStoredPages = false;
    try {
      const remover = await this.#host.pageRemover(this.nextNumber);
      if (!remover) return;
      await this.#save((state) => ({
        ...state,
        bundles: [...new Set([...state.bundles, remover.builder])],
        cleanups: [...state.cleanups, { ...remover, progress: BUILD_START }],
        hasQueuedStoredPages: true,
      }));
    } catch {
      this.#mayHaveStoredPages = true;
    }
  }

  /** A restored database may have forgotten a build whose objects are stored. */
  get nextNumber(): number {
    return Math.max(this.#state.last, Number(this.jobs.all.at(-1)?.stored.subject ?? 0)) + 1;
  }

  get running(): Build | undefined {
    const { build } = this.#state;
    return build?.end ? undefined : build;
  }

  /** The last build, if it failed and no version has been chosen since. */
  get failed(): IndexBuild | undefined {
    const { build } = this.#state;
    return build?.end?.state === "failed" && build.choice.order > this.#host.order() ? this.describe() : undefined;
  }

  /** `ready`: those that need workers now. */
  get bundles(): { readonly known: readonly string[]; readonly ready: readonly string[] } {
    const { running } = this;
    const { bundles, cleanups } = this.#state;
    const ready = running
      ? [running.builder, running.choice.current]
      : cleanups.slice(0, 1).map(({ builder }) => builder);
    return { known: bundles, ready };
  }

  get proposed(): (Build["choice"] & { readonly afterStep: string }) | undefined {
    const { choice, afterStep } = this.running ?? {};
    return choice && afterStep !== undefined && choice.order > this.#host.order()
      ? { ...choice, afterStep }
      : undefined;
  }

  describe(): IndexBuild | undefined {
    const { build, cleanups } = this.#state;
    return build && describeBuild(build, this.jobs.running[0]?.stored.detail ?? "", cleanups.length > 0);
  }

  /** Resolves once the build is recorded. */
  async start(build: Omit<Build, "progress">): Promise<void> {
    await this.#save((state) => ({
      ...state,
      last: this.nextNumber,
      bundles: [...new Set([...state.bundles, build.source, build.builder, build.choice.current])],
      build: { ...build, progress: BUILD_START },
    }));
  }

  /** Takes effect after the current step, unless that activates the version. */
  async cancel(cancelledBy: string): Promise<void> {
    if (!this.running) throw new AdministrationError("conflict", "No deployment is building indexes.");
    await this.jobs.running[0]?.save({ cancelledBy });
  }

  async #build(job: Job, build: Build, counters: CounterChecks): Promise<BuildEnd> {
    const { afterStep, choice, builder, scope, progress, total } = build;
    const activated: BuildEnd = { state: "done", detail: "the version was activated", duplicates: [] };
    if (afterStep !== undefined && (await this.#switch(job, afterStep))) return activated;
    if (this.#lacksPages(choice.current)) return { state: "failed", detail: PLANNED_EARLIER, duplicates: [] };
    const isInterrupted = (): boolean => job.stored.cancelledBy !== undefined;
    while (this.jobs.obstacle() && !isInterrupted()) await job.sleep(POLL_MS, this.jobs.obstacle());
    for (const hash of [builder, choice.current])
      while (this.#host.notLoadedOn(hash).length > 0 && !isInterrupted())
        await job.sleep(5 * POLL_MS, working(`waiting for ${this.#host.notLoadedOn(hash).join(", ")} to load it`));
    let miscounted = await counters.obstacle(job);
    if (miscounted) return miscounted;
    job.report(working(stepOf(build, null)));
    const counted = total ?? (await countObjects(this.#parts, scope.scanned));
    if (counted !== undefined) this.#state = withBuild(this.#state, { total: counted });
    const countdown = new Countdown();
    const outcome = await this.#carryOut(job, {
      steps: buildIndexes({ prefixes: scope.scanned, progress, now: this.#parts.jobs.clock.monotonicMs }),
      caller: { operation: INDEX_BUILD_OPERATION, applicationVersion: builder },
      isInterrupted,
      maySwitch: async () => {
        miscounted = await counters.obstacle(job);
        return miscounted === undefined;
      },
      withProgress: (next) => {
        const { leftMs } = countdown.note((counted ?? 0) - next.done, this.#parts.jobs.clock.monotonicMs());
        job.report(working(stepOf({ ...build, progress: next, total: counted }, leftMs)));
        job.progress = counted && next.since === 0 ? { done: Math.min(next.done, counted), total: counted } : null;
        return withBuild(this.#state, { progress: next });
      },
    });
    if (miscounted) return miscounted;
    if (!outcome) return { state: "cancelled", detail: `cancelled by ${job.stored.cancelledBy}`, duplicates: [] };
    return outcome.kind === "done" ? activated : failureOf(outcome);
  }

  /** A release without local indexes planned this build, and counted on pages that the active version has given up. */
  #lacksPages(target: string): boolean {
    const stored = storedTypes(this.#host.deployed().map((hash) => this.#host.contractOf(hash)));
    const types = Object.values(this.#host.contractOf(target).objects);
    return types.some((type) => madeLocalBy(type, stored.get(type.type) ?? type).length > 0);
  }

  #end(end: BuildEnd): Promise<void> {
    return this.#save((state) => {
      const { builder, scope } = state.build as Build;
      const prefixes = end.state === "done" ? scope.obsolete : scope.abandoned;
      // Even without prefixes, its first request ends a pause.
      const cleanups = [...state.cleanups, { builder, prefixes, progress: BUILD_START }];
      return { ...withBuild(state, { end: { ...end, at: this.#parts.jobs.clock.now() } }), cleanups };
    });
  }

  async #clean(job: Job): Promise<Status> {
    const [[cleanup], obstacle] = [this.#state.cleanups, this.#cleanups.obstacle()];
    if (!cleanup || obstacle) return obstacle ?? done("they are deleted");
    const { builder, prefixes, progress } = cleanup;
    const lacking = progress.done === 0 ? this.#host.notLoadedOn(builder) : [];
    if (lacking.length > 0) return working(`waiting for ${lacking.join(", ")} to load it`);
    job.report(working(`${progress.done} index objects deleted`));
    const outcome = await this.#carryOut(job, {
      steps: dropIndexes({ prefixes, progress, now: this.#parts.jobs.clock.monotonicMs }),
      caller: { operation: INDEX_DROP_OPERATION, applicationVersion: builder },
      isInterrupted: () => this.#cleanups.obstacle() !== undefined,
      withProgress: (next) => {
        job.report(working(`${next.done} index objects deleted`));
        return { ...this.#state, cleanups: this.#state.cleanups.with(0, { ...cleanup, progress: next }) };
      },
    });
    if (outcome) await this.#save((state) => ({ ...state, cleanups: state.cleanups.slice(1) }));
    return outcome?.kind === "failed" ? failed(`they stay stored: ${outcome.detail}`) : this.#clean(job);
  }

  /** Undefined if it was interrupted. */
  async #carryOut(
    job: Job,
    { steps, caller, isInterrupted, withProgress, maySwitch }: Work,
  ): Promise<BuildOutcome | undefined> {
    const list = changeLister(this.#parts);
    for (let answer: unknown, isActive = false; isActive || !isInterrupted();) {
      job.signal.throwIfAborted();
      const { done: isOver, value: step } = steps.next(answer);
      if (isOver) return step;
      if (step.kind === "switch" && (await maySwitch?.()) === false) return undefined;
      if (step.kind === "list") answer = await list(step);
      else if (step.kind === "call")
        answer = await callBuilder(this.#parts, { ...caller, order: this.#host.order() }, step);
      else if (step.kind === "switch") answer = await this.#switch(job, step.afterStep);
      else if (step.kind === "progress") {
        this.#state = withProgress(step.progress);
        // Progress that is not saved is only repeated.
        if (this.#parts.jobs.clock.monotonicMs() > this.#savedAt + SAVE_MS)
          this.#save((state) => state).catch(() => undefined);
      } else if (step.kind === "wait" || this.#hasTraffic) await job.sleep(step.ms);
      isActive = step.kind === "switch" && answer === true;
    }
    return undefined;
  }

  get #hasTraffic(): boolean {
    const uses = Object.entries(this.#host.status()?.lastUsed ?? {});
    return uses.some(([operation, at]) => !operation.startsWith("$") && this.#parts.jobs.clock.now() - at < TRAFFIC_MS);
  }

  /** The proposal is recorded first, because only the regulator knows afterwards whether it has accepted it. */
  async #switch(job: Job, afterStep: string): Promise<boolean> {
    const build = this.running as Build;
    const { order } = build.choice;
    if (this.#host.order() >= order) return true;
    await this.#save((state) => withBuild(state, { afterStep }));
    while (this.#host.status()?.order !== order && this.#host.status()?.refusedStep !== afterStep)
      await job.sleep(POLL_MS, working("waiting for the traffic regulator to use it"));
    const isAccepted = this.#host.status()?.order === order;
    await (isAccepted ? this.#host.commit(build) : this.#save((state) => withBuild(state, { afterStep: undefined })));
    return isAccepted;
  }

  /** The change is made to the stored state first, and then to the one in memory, whose progress may have moved on. */
  #save(change: (state: BuildState) => BuildState): Promise<void> {
    this.#savedAt = this.#parts.jobs.clock.monotonicMs();
    const saved = this.#saving.then(async () => {
      const state = change(this.#state);
      await this.#parts.database.answering((store) => store.settings.set(SETTING, state, "manager", new Date()));
      this.#state = change(this.#state);
      this.#startJobs();
      this.#host.publish();
    });
    this.#saving = saved.catch(() => undefined);
    return saved;
  }
}

const withBuild = (state: BuildState, fields: Partial<Build>): BuildState => ({
  ...state,
  build: { ...(state.build as Build), ...fields },
});

function failureOf(outcome: Exclude<BuildOutcome, { kind: "done" }>): BuildEnd {
  if (outcome.kind === "failed") return { state: "failed", detail: outcome.detail, duplicates: [] };
  const duplicates = outcome.duplicates.map(({ fields, holder, object, invariant }) => ({
    ...(invariant !== undefined && { invariant }),
    fields: [...fields],
    objects: [holder, object] as [string, string],
  }));
  return { state: "failed", detail: duplicatesSentence(duplicates), duplicates };
}
