/**
 * The course of an index build (ADR 0046), as a generator of steps that the manager or the simulator carries out.
 *
 *   index every object ──▶ index those changed since, until few are left ──▶ pause, index the rest ──▶ switch
 *
 * The masters list the objects, so an execution server cannot hide one. Every step can be repeated, so a build may start
 * again from any progress that it has saved.
 */
import type { ChangedObjects, ChangedObjectsQuery, IndexBatchReply, IndexConflict } from "@redoubt/shared";

/** A pass lists the objects that changed after `since`. It has reached the name `after` within the prefix `at`. */
export interface BuildProgress {
  readonly since: number;
  /** The slot at which this pass began; 0 before it has. */
  readonly through: number;
  readonly at: number;
  readonly after: string;
  /** Objects in this pass so far. */
  readonly done: number;
}

export const BUILD_START: BuildProgress = { since: 0, through: 0, at: 0, after: "", done: 0 };

export type IndexBuildStep =
  /** Answered with {@link ChangedObjects}, or undefined if no master answers. */
  | { readonly kind: "list"; readonly query: Omit<ChangedObjectsQuery, "marker"> }
  /** One request, under a new key. Answered with a {@link CallResult}. */
  | { readonly kind: "call"; readonly names: readonly string[]; readonly pauses: boolean }
  /** `rest`: only to leave time for other requests. */
  | { readonly kind: "wait" | "rest"; readonly ms: number }
  | { readonly kind: "progress"; readonly progress: BuildProgress }
  /** Activates the version, unless another request has run since this one. Answered with whether it did. */
  | { readonly kind: "switch"; readonly afterStep: string };

export type CallResult =
  | { readonly kind: "done"; readonly key: string; readonly reply: IndexBatchReply }
  /** It was refused, or its outcome is unknown. */
  | { readonly kind: "retry" }
  | { readonly kind: "too-large" | "failed"; readonly detail: string };

export type BuildOutcome =
  | { readonly kind: "done" }
  | { readonly kind: "duplicates"; readonly duplicates: readonly IndexConflict[] }
  | { readonly kind: "failed"; readonly detail: string };

export type BuildSteps<Result = BuildOutcome> = Generator<IndexBuildStep, Result, unknown>;

export interface IndexBuildPlan {
  readonly prefixes: readonly string[];
  readonly progress: BuildProgress;
  /** Monotonic, in milliseconds. */
  readonly now: () => number;
  readonly batchSize?: number;
}

/** Duplicates at which an index build stops and lists them. @limit Contracts and queries */
export const DUPLICATES_LISTED_MAX = 100;
const BATCH_SIZE = 200;
const BATCHES_PER_PAGE = 5;
/** Hashed names spread a page over the whole journal, so pages are as large as a message allows. */
const DROP_BATCHES_PER_PAGE = 35;
/** Less than the regulator allows, so that the switch fits in too. */
const PAUSE_MS = 3_000;
/** Requests run for at least this long between two pauses. */
const BETWEEN_PAUSES_MS = 3_000;
const POLL_MS = 15;
const RETRY_MS = 250;
/** A build rests this many times as long as it works. */
const REST_RATIO = 2;

/** Ends the build from any depth. */
class Stop {
  readonly outcome: BuildOutcome | "pause-over";

  constructor(outcome: Stop["outcome"]) {
    this.outcome = outcome;
  }
}

type Done = Extract<CallResult, { kind: "done" }>;

class Build {
  readonly #plan: IndexBuildPlan;
  readonly #sizeMax: number;
  #progress: BuildProgress;
  #size: number;
  #conflicts: readonly IndexConflict[] = [];
  #pauseUntil: number | undefined;
  #isHurried = false;

  constructor(plan: IndexBuildPlan) {
    this.#plan = plan;
    this.#progress = plan.progress;
    this.#sizeMax = plan.batchSize ?? BATCH_SIZE;
    this.#size = this.#sizeMax;
  }

  *build(): BuildSteps {
    for (let before = Number.POSITIVE_INFINITY; ;) {
      const isFirst = this.#progress.since === 0;
      const changed = yield* this.#pass((yield* this.#settle()).reply.serial);
      yield* this.#settle();
      this.#stopAtDuplicates(1);
      const isGaining = isFirst || changed < before;
      // Objects change faster than a resting build indexes them.
      if (!isFirst && 2 * changed > before) this.#isHurried = true;
      before = changed;
      if (changed > this.#sizeMax && isGaining) continue;
      const afterStep = yield* this.#finishInPause();
      if (afterStep !== undefined && (yield { kind: "switch", afterStep })) return { kind: "done" };
      yield* this.#call([]);
      yield { kind: "wait", ms: BETWEEN_PAUSES_MS };
    }
  }

  *drop(): BuildSteps {
    yield* this.#pass((yield* this.#call([])).reply.serial, DROP_BATCHES_PER_PAGE);
    // The batch object must not keep the last names.
    yield* this.#call([]);
    return { kind: "done" };
  }

  /** Follows a complete pass. The key of a step before which everything was indexed; undefined if that takes too long. */
  *#finishInPause(): BuildSteps<string | undefined> {
    this.#pauseUntil = this.#plan.now() + PAUSE_MS;
    try {
      for (;;) {
        const { key, reply } = yield* this.#settle();
        this.#stopAtDuplicates(1);
        if ((yield* this.#pass(reply.serial)) === 0) return key;
      }
    } catch (stop) {
      if (stop instanceof Stop && stop.outcome === "pause-over") return undefined;
      throw stop;
    } finally {
      this.#pauseUntil = undefined;
    }
  }

  /** Calls until a step without objects finds no doubtful conflict, and returns that step. */
  *#settle(): BuildSteps<Done> {
    for (;;) {
      const doubtful = this.#doubtful();
      const result = yield* this.#call(doubtful);
      this.#stopAtDuplicates(DUPLICATES_LISTED_MAX);
      if (doubtful.length === 0 && this.#doubtful().length === 0) return result;
    }
  }

  /** Both objects of each conflict that may be outdated. Indexing them together decides it. */
  #doubtful(): string[] {
    const pairs = this.#conflicts.flatMap(({ object, holder, isDuplicate }) => (isDuplicate ? [] : [object, holder]));
    return [...new Set(pairs)];
  }

  #stopAtDuplicates(least: number): void {
    const duplicates = this.#conflicts.filter(({ isDuplicate }) => isDuplicate).slice(0, DUPLICATES_LISTED_MAX);
    if (duplicates.length >= least) throw new Stop({ kind: "duplicates", duplicates });
  }

  /** Covers every change before the step with this serial, unless it resumes a pass. Returns the number of objects. */
  *#pass(serial: number, batchesPerPage = BATCHES_PER_PAGE): BuildSteps<number> {
    const limit = batchesPerPage * this.#sizeMax;
    while (this.#progress.at < this.#plan.prefixes.length) {
      const { since, through, at, after, done } = this.#progress;
      const prefix = this.#plan.prefixes[at] as string;
      const { slot, objects, slots } = yield* this.#list({
        kind: "changed",
        prefix,
        since,
        after,
        limit,
        markerVersion: serial,
      });
      yield* this.#process(inWriteOrder(objects, slots));
      const place = objects.length < limit ? { at: at + 1, after: "" } : { at, after: objects.at(-1) as string };
      this.#progress = { since, through: through || slot, ...place, done: done + objects.length };
      yield { kind: "progress", progress: this.#progress };
    }
    const { through, done } = this.#progress;
    this.#progress = { ...BUILD_START, since: through };
    return done;
  }

  /** Waits for a master whose database has the wanted step, and all that earlier pages had. */
  *#list(query: Omit<ChangedObjectsQuery, "marker">): BuildSteps<ChangedObjects> {
    for (;;) {
      const page = (yield { kind: "list", query }) as ChangedObjects | undefined;
      if (page && page.markerVersion >= query.markerVersion && page.slot >= this.#progress.through) return page;
      this.#checkPause();
      yield { kind: "wait", ms: page ? POLL_MS : RETRY_MS };
    }
  }

  *#process(names: readonly string[]): BuildSteps<void> {
    for (let next = 0; next < names.length;) {
      const startedAt = this.#plan.now();
      next += (yield* this.#call(names.slice(next, next + this.#size))).reply.done;
      if (this.#doubtful().length > 0) yield* this.#settle();
      this.#stopAtDuplicates(DUPLICATES_LISTED_MAX);
      if (this.#pauseUntil === undefined && !this.#isHurried)
        yield { kind: "rest", ms: REST_RATIO * Math.min(this.#plan.now() - startedAt, PAUSE_MS) };
    }
  }

  *#call(names: readonly string[]): BuildSteps<Done> {
    for (;;) {
      this.#checkPause();
      const pauses = this.#pauseUntil !== undefined;
      const sent = names.slice(0, this.#size);
      const result = (yield { kind: "call", names: sent, pauses }) as CallResult;
      if (result.kind === "done") {
        this.#conflicts = result.reply.conflicts;
        if (sent.length === this.#size) this.#size = Math.min(this.#sizeMax, this.#size + 1);
        return result;
      }
      if (result.kind === "retry") yield { kind: "wait", ms: pauses ? POLL_MS : RETRY_MS };
      else if (result.kind === "too-large" && sent.length > 2) this.#size = Math.max(2, sent.length >> 1);
      else throw new Stop({ kind: "failed", detail: [result.detail, ...rangeOf(sent)].join(" ") });
    }
  }

  #checkPause(): void {
    if (this.#plan.now() > (this.#pauseUntil ?? Number.POSITIVE_INFINITY)) throw new Stop("pause-over");
  }
}

/** A replica reads a whole journal record for each object that is not in its cache, so a step should need few records. */
const inWriteOrder = (objects: readonly string[], slots: readonly number[] = []): string[] =>
  objects
    .map((object, at) => ({ object, slot: slots[at] ?? 0 }))
    .sort((one, other) => one.slot - other.slot)
    .map(({ object }) => object);

const rangeOf = (names: readonly string[]): string[] =>
  names.length === 0 ? [] : [`(among the objects from ${names[0]} to ${names.at(-1)})`];

function* untilStopped(steps: BuildSteps): BuildSteps {
  try {
    return yield* steps;
  } catch (stop) {
    if (stop instanceof Stop && stop.outcome !== "pause-over") return stop.outcome;
    throw stop;
  }
}

/** Indexes the objects with these prefixes, and activates the version. */
export const buildIndexes = (plan: IndexBuildPlan): BuildSteps => untilStopped(new Build(plan).build());

/** Deletes the index objects with these prefixes. */
export const dropIndexes = (plan: IndexBuildPlan): BuildSteps => untilStopped(new Build(plan).drop());
