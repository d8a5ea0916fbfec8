/**
 * Runs the deployments that change indexes, one at a time, and afterwards deletes the index objects that are left over
 * (ADR 0046). Its state is in the database, so the next manager continues where this one stopped.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { ManagerOpening } from "@redoubt/database";
import {
  BUILD_START,
  type BuildOutcome,
  type BuildProgress,
  type IndexBuildStep,
  type BuildSteps,
  buildIndexes,
  dropIndexes,
} from "@redoubt/protocol";
import { Countdown, INDEX_BUILD_OPERATION, INDEX_DROP_OPERATION } from "@redoubt/shared";
import type { Logger } from "pino";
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
import type { ApplicationStatusMessage } from "./describe.ts";
import type { IndexBuild } from "./types.ts";

const SETTING = "index-builds";
const SAVE_MS = 1_000;
const RETRY_MS = 1_000;
const POLL_MS = 10;
/** A build rests between its steps only if a client's request came within this time. */
const TRAFFIC_MS = 3_000;

export interface IndexBuildParts extends BuildLinks {
  readonly database: Pick<ManagerDatabase, "answering">;
  readonly log: Pick<Logger, "warn">;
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
  /** Records the choice that the regulator has accepted. */
  commit(build: Build): Promise<void>;
}

interface Job {
  readonly steps: BuildSteps;
  readonly list: ReturnType<typeof changeLister>;
  readonly caller: Omit<Caller, "order">;
  readonly isInterrupted: () => boolean;
  readonly withProgress: (progress: BuildProgress) => BuildState;
}

export class IndexBuilds {
  readonly #parts: IndexBuildParts;
  readonly #host: BuildHost;
  readonly #closing = new AbortController();
  #state: BuildState = { last: 0, bundles: [], cleanups: [] };
  /** Changes of the state, one after another. */
  #saving: Promise<unknown> = Promise.resolve();
  #savedAt = 0;
  #isRunning = false;
  #cancelledBy: string | undefined;
  #waitsFor: string | undefined;
  /** Of the first pass. */
  #leftMs: number | null = null;

  constructor(parts: IndexBuildParts, host: BuildHost) {
    this.#parts = parts;
    this.#host = host;
  }

  open({ settings }: Pick<ManagerOpening, "settings">): void {
    this.#state = buildStateSchema.safeParse(settings.get(SETTING)).data ?? this.#state;
    void this.#run();
  }

  close(): void {
    this.#closing.abort();
  }

  get nextNumber(): number {
    return this.#state.last + 1;
  }

  get running(): Build | undefined {
    const { build } = this.#state;
    return build?.end ? undefined : build;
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
    return build && describeBuild(build, this.#waitsFor ?? stepOf(build, this.#leftMs), cleanups.length > 0);
  }

  /** Resolves once the build is recorded. */
  async start(build: Omit<Build, "progress">): Promise<void> {
    this.#cancelledBy = undefined;
    this.#leftMs = null;
    await this.#save(({ last, bundles, cleanups }) => ({
      last: last + 1,
      bundles: [...new Set([...bundles, build.source, build.builder, build.choice.current])],
      build: { ...build, progress: BUILD_START },
      cleanups,
    }));
    void this.#run();
  }

  /** Takes effect after the current step, unless that activates the version. */
  cancel(by: string): void {
    if (!this.running) throw new AdministrationError("conflict", "No deployment is building indexes.");
    this.#cancelledBy = by;
  }

  /** Resolves when the build has ended, or after this time. */
  async untilEnded(limitMs: number): Promise<void> {
    const limit = performance.now() + limitMs;
    while (this.running && performance.now() < limit) await this.#pause(POLL_MS);
  }

  async #run(): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    while (!this.#closing.signal.aborted && (this.running || this.#state.cleanups.length > 0)) {
      try {
        await (this.running ? this.#build(this.running) : this.#clean());
      } catch (error) {
        if (this.#closing.signal.aborted) break;
        this.#waitsFor = `it will be continued after an error: ${error instanceof Error ? error.message : error}`;
        this.#parts.log.warn({ reason: this.#waitsFor }, "a change of indexes was interrupted");
        await this.#pause(RETRY_MS).catch(() => undefined);
      }
    }
    this.#isRunning = false;
  }

  async #build({ afterStep, choice, builder, scope, progress, total }: Build): Promise<void> {
    const done: BuildEnd = { state: "done", detail: "the version was activated", duplicates: [] };
    if (afterStep !== undefined && (await this.#switch(afterStep))) return this.#end(done);
    const isInterrupted = (): boolean => this.#cancelledBy !== undefined;
    for (const hash of [builder, choice.current])
      while (this.#host.notLoadedOn(hash).length > 0 && !isInterrupted()) {
        this.#waitsFor = `waiting for ${this.#host.notLoadedOn(hash).join(", ")} to load it`;
        await this.#pause(5 * POLL_MS);
      }
    this.#waitsFor = undefined;
    const counted = total ?? (await countObjects(this.#parts, scope.scanned));
    if (counted !== undefined) this.#state = withBuild(this.#state, { total: counted });
    const countdown = new Countdown();
    const outcome = await this.#carryOut({
      steps: buildIndexes({ prefixes: scope.scanned, progress, now: () => performance.now() }),
      list: changeLister(this.#parts),
      caller: { operation: INDEX_BUILD_OPERATION, applicationVersion: builder },
      isInterrupted,
      withProgress: (next) => {
        this.#leftMs = countdown.note((counted ?? 0) - next.done, performance.now()).leftMs;
        return withBuild(this.#state, { progress: next });
      },
    });
    if (!outcome) return this.#end({ state: "cancelled", detail: `cancelled by ${this.#cancelledBy}`, duplicates: [] });
    return this.#end(outcome.kind === "done" ? done : failureOf(outcome));
  }

  #end(end: BuildEnd): Promise<void> {
    this.#waitsFor = undefined;
    return this.#save((state) => {
      const { builder, scope } = state.build as Build;
      const prefixes = end.state === "done" ? scope.obsolete : scope.abandoned;
      // Even without prefixes, its first request ends a pause.
      const cleanups = [...state.cleanups, { builder, prefixes, progress: BUILD_START }];
      return { ...withBuild(state, { end: { ...end, at: Date.now() } }), cleanups };
    });
  }

  async #clean(): Promise<void> {
    const { builder, prefixes, progress } = this.#state.cleanups[0] as BuildState["cleanups"][number];
    const outcome = await this.#carryOut({
      steps: dropIndexes({ prefixes, progress, now: () => performance.now() }),
      list: changeLister(this.#parts),
      caller: { operation: INDEX_DROP_OPERATION, applicationVersion: builder },
      isInterrupted: () => this.running !== undefined,
      withProgress: (next) => ({
        ...this.#state,
        cleanups: this.#state.cleanups.with(0, { builder, prefixes, progress: next }),
      }),
    });
    if (outcome?.kind === "failed") this.#parts.log.warn({ prefixes, ...outcome }, "unused index objects stay stored");
    if (outcome) await this.#save((state) => ({ ...state, cleanups: state.cleanups.slice(1) }));
  }

  /** Undefined if it was interrupted. */
  async #carryOut(job: Job): Promise<BuildOutcome | undefined> {
    for (let answer: unknown, isActive = false; isActive || !job.isInterrupted(); ) {
      this.#closing.signal.throwIfAborted();
      const { done, value } = job.steps.next(answer);
      if (done) return value;
      answer = await this.#perform(job, value);
      isActive = value.kind === "switch" && answer === true;
    }
    return undefined;
  }

  async #perform({ list, caller, withProgress }: Job, step: IndexBuildStep): Promise<unknown> {
    switch (step.kind) {
      case "list":
        return list(step);
      case "call":
        return callBuilder(this.#parts, { ...caller, order: this.#host.order() }, step);
      case "wait":
        return this.#pause(step.ms);
      case "rest":
        return this.#hasTraffic ? this.#pause(step.ms) : undefined;
      case "progress":
        this.#state = withProgress(step.progress);
        // Progress that is not saved is only repeated.
        if (performance.now() > this.#savedAt + SAVE_MS) this.#save((state) => state).catch(() => undefined);
        return undefined;
      case "switch":
        return this.#switch(step.afterStep);
    }
  }

  get #hasTraffic(): boolean {
    const uses = Object.entries(this.#host.status()?.lastUsed ?? {});
    return uses.some(([operation, at]) => !operation.startsWith("$") && Date.now() - at < TRAFFIC_MS);
  }

  /** The proposal is recorded first, because only the regulator knows afterwards whether it has accepted it. */
  async #switch(afterStep: string): Promise<boolean> {
    const build = this.running as Build;
    const { order } = build.choice;
    if (this.#host.order() >= order) return true;
    await this.#save((state) => withBuild(state, { afterStep }));
    this.#waitsFor = "waiting for the traffic regulator to use it";
    while (this.#host.status()?.order !== order && this.#host.status()?.refusedStep !== afterStep)
      await this.#pause(POLL_MS);
    this.#waitsFor = undefined;
    const isAccepted = this.#host.status()?.order === order;
    await (isAccepted ? this.#host.commit(build) : this.#save((state) => withBuild(state, { afterStep: undefined })));
    return isAccepted;
  }

  /** The change is made to the stored state first, and then to the one in memory, whose progress may have moved on. */
  #save(change: (state: BuildState) => BuildState): Promise<void> {
    this.#savedAt = performance.now();
    const saved = this.#saving.then(async () => {
      const state = change(this.#state);
      await this.#parts.database.answering((store) => store.settings.set(SETTING, state, "manager", new Date()));
      this.#state = change(this.#state);
      this.#host.publish();
    });
    this.#saving = saved.catch(() => undefined);
    return saved;
  }

  #pause(ms: number): Promise<void> {
    return pause(ms, undefined, { signal: this.#closing.signal });
  }
}

const withBuild = (state: BuildState, fields: Partial<Build>): BuildState => ({
  ...state,
  build: { ...(state.build as Build), ...fields },
});

function failureOf(outcome: Exclude<BuildOutcome, { kind: "done" }>): BuildEnd {
  if (outcome.kind === "failed") return { state: "failed", detail: outcome.detail, duplicates: [] };
  const duplicates = outcome.duplicates.map(({ fields, holder, object }) => ({
    fields: [...fields],
    objects: [holder, object] as [string, string],
  }));
  return { state: "failed", detail: duplicatesSentence(duplicates.length), duplicates };
}
