/**
 * The life of repairs (docs/operate/repair.md). One is planned or applied at a time, in the background.
 *
 *   planning ──▶ planned ──(awaiting-approval)──▶ applying ──▶ applied ──▶ undone
 *                   ▲                              │     │
 *                   └────── nothing is written ────┘     └──▶ rolling-back ──▶ cancelled, failed
 */
import type { ContractJson } from "@redoubt/application/internal";
import type { Logger } from "pino";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import { isAllowed } from "../../api/permissions.ts";
import { type Job, LOST, type Status } from "../../cluster/jobs/job.ts";
import type { JobRunner, Jobs } from "../../cluster/jobs/runner.ts";
import { describeChanges } from "../../quarantine/review/replay-changes.ts";
import { isInEffect, withEarlierRepairs } from "./earlier-repairs.ts";
import { checkApplicable, checkApprovable, isOpen } from "./order-checks.ts";
import { objectRepairs, partsOf } from "./planning/parts.ts";
import { emptyPlan, Planner } from "./planning/planner.ts";
import { extend, Preparation, type PreparingParts } from "./preparing.ts";
import { endingOf, isBusy, progressOf, type RepairJob, repairJobSchema } from "./repair-job.ts";
import type { ApplyOptions, RepairRecord } from "./repair-store.ts";
import { describeSelection, JOB, type Selected, type Selection, type SelectionSources, select } from "./selection.ts";
import type { RepairAct, RepairDetails, RepairSummary, RepairValues } from "./types.ts";
import { countsOf, detailsOf, NOTHING, summaryOf } from "./views.ts";
import { abandon, type WritingParts, writeRepair } from "./writing.ts";

export interface RepairsParts extends PreparingParts, WritingParts, SelectionSources {
  readonly jobs: JobRunner;
  readonly log: Pick<Logger, "error">;
  readonly applications: { readonly deployed: readonly string[]; readonly contracts: readonly ContractJson[] };
  readonly needsTwoPersons: () => boolean;
  /** Throws if this user or token may no longer apply a repair. */
  readonly checkAsker: (name: string) => Promise<void>;
  /** Resolves when no effect is being delivered, with the function that resumes deliveries. */
  readonly pauseEffects: () => Promise<() => void>;
}

export interface PlanOptions {
  /** Default: the current one. */
  readonly version?: string | undefined;
  readonly dropConflicts: boolean;
  readonly redo?: boolean;
  readonly runRefused?: boolean;
}

type Start = (signal: AbortSignal) => Promise<Selected>;

/** Plans that are kept without being applied or cancelled. @limit Repair */
const OPEN_PLANS_MAX = 20;
/** How long a restarted manager waits for the cluster before it gives up a repair that has written nothing yet. */
const RESUME_MS = 120_000;
const RESUME_RETRY_MS = 1_000;
const ENDING_WAIT_MS = 5_000;

const actOf = ({ name }: Actor, reason: string): RepairAct => ({ by: name, at: new Date().toISOString(), reason });

export class Repairs {
  readonly #parts: RepairsParts;
  readonly jobs: Jobs<RepairJob>;
  /** Of the running job. `stop` ends it before its first write, and only a resumed job retries. */
  #run: { readonly stop: AbortController; readonly start?: Start; readonly retriesUntil?: number } | undefined;

  constructor(parts: RepairsParts) {
    this.#parts = parts;
    this.jobs = parts.jobs.define("repair", {
      schema: repairJobSchema,
      step: (job) => this.#step(job),
      poll: () => this.jobs.running.map((job) => job.report(progressOf(parts.store.get(job.data.id)))),
      cancel: {
        needs: "repair.plan",
        run: ({ data: { id } }, by, reason) => this.cancel({ id, reason, force: false }, by),
      },
    });
  }

  /** Call before the regulator gets its first configuration, which would end the pause of a repair that is partly written. */
  open({ settings }: { readonly settings: ReadonlyMap<string, unknown> }): void {
    const { store, regulator } = this.#parts;
    store.open(settings);
    for (const { data } of this.jobs.all) {
      const { written } = repairJobSchema.safeParse(data).data ?? {};
      if (written) store.recall(written);
    }
    for (const record of store.records.filter(isBusy)) {
      if (record.writtenAt !== null) regulator.pauseFor(record.id);
      this.#start(record, { retriesUntil: this.#parts.jobs.clock.monotonicMs() + RESUME_MS });
    }
    this.jobs.open();
  }

  list(): RepairSummary[] {
    return this.#parts.store.records.map(summaryOf).reverse();
  }

  async show(id: number, limit: number): Promise<RepairDetails> {
    const record = { ...this.#parts.store.get(id) };
    const document = record.state === "planning" ? undefined : await this.#parts.store.document(id);
    return detailsOf(record, document?.plan ?? NOTHING, limit);
  }

  async values({
    id,
    offset,
    limit,
    unmask,
  }: {
    id: number;
    offset: number;
    limit: number;
    unmask: boolean;
  }): Promise<RepairValues> {
    const all = objectRepairs((await this.#parts.store.planned(id)).plan.overlay);
    const view = { contracts: this.#parts.applications.contracts, operation: "", hasPassed: true, unmask };
    const shown = all.slice(offset, offset + limit).map(({ object, before, after }) => {
      const writes = [{ object, before, after: after ?? "null" }];
      return describeChanges({ reply: "null", writes, omittedWrites: 0 }, view);
    });
    return {
      objects: shown.flatMap(({ objects }) => objects),
      next: offset + limit < all.length ? offset + limit : null,
      truncated: shown.some(({ truncated }) => truncated),
      masked: shown.some(({ masked }) => masked),
    };
  }

  /** The requests that are removed or redone at present, each with the repair that did it. */
  async removedBy(): Promise<Map<string, number>> {
    const { store } = this.#parts;
    const removed = new Map<string, number>();
    for (const { id } of store.records.filter(isInEffect)) {
      const { selected = [], kept = [] } = (await store.document(id)) ?? {};
      for (const requestId of [...selected, ...kept]) removed.set(requestId, id);
    }
    return removed;
  }

  async plan(selection: Selection, options: PlanOptions, actor: Actor): Promise<RepairSummary> {
    await this.#untilEndingStored();
    return this.#create({ selection: describeSelection(selection), undoes: null }, options, actor, (signal) =>
      select(this.#parts, selection, options.redo === true, signal),
    );
  }

  /** Plans to remove a repair's writes. Later requests are re-executed as in any repair. */
  async undo(id: number, options: PlanOptions, actor: Actor): Promise<RepairSummary> {
    await this.#untilEndingStored();
    const undone = this.#parts.store.get(id);
    const { writtenAt: from, undoes, state } = undone;
    if (!isInEffect(undone) || from === null)
      throw new AdministrationError("conflict", `Repair ${id} is ${state}, so there is nothing to undo.`, "id");
    if (undoes !== null && state === "applied")
      throw new AdministrationError(
        "refused",
        `Repair ${id} undoes repair ${undoes}. To have that again, plan it again.`,
        "id",
      );
    return this.#create({ selection: `the writes of repair ${id}`, undoes: id }, options, actor, async () => ({
      selected: [],
      kept: [],
      start: from,
    }));
  }

  async apply(
    order: ApplyOptions & { id: number; reason: string; revision?: number | undefined },
    actor: Actor,
  ): Promise<RepairSummary> {
    await this.#untilEndingStored();
    const { id, reason, revision, includeLater, sendNewEffects } = order;
    const record = this.#parts.store.get(id);
    checkApplicable(record, revision);
    const asked = { requested: actOf(actor, reason), options: { includeLater, sendNewEffects }, notice: null };
    if (!this.#parts.needsTwoPersons()) return this.#begin(record, asked);
    const replaced = record.state === "awaiting-approval" ? record.requested : null;
    const notice = replaced && `This replaces what ${replaced.by} had asked for.`;
    await this.#parts.store.update(record, { ...asked, notice, state: "awaiting-approval" });
    return summaryOf(record);
  }

  async approve(id: number, reason: string, actor: Actor): Promise<RepairSummary> {
    const record = this.#parts.store.get(id);
    const { requested } = record;
    if (requested) await this.#parts.checkAsker(requested.by);
    await this.#untilEndingStored();
    checkApprovable(record, requested, actor);
    return this.#begin(record, { approved: actOf(actor, reason), notice: null });
  }

  get awaitingApproval(): readonly RepairRecord[] {
    return this.#parts.store.records.filter(({ state }) => state === "awaiting-approval");
  }

  /** For a repair that awaits approval. Its plan stays. */
  dropApproval(id: number, notice: string): Promise<void> {
    const { store } = this.#parts;
    return store.update(store.get(id), { state: "planned", requested: null, options: null, notice });
  }

  async cancel(
    { id, reason, force }: { id: number; reason: string; force: boolean },
    actor: Actor,
  ): Promise<RepairSummary> {
    const { store, regulator } = this.#parts;
    const record = store.get(id);
    const { state, writtenAt, parts } = record;
    const isUnderWay = state === "applying" || state === "rolling-back";
    if (!isUnderWay && !isOpen(record) && state !== "planning")
      throw new AdministrationError("conflict", `Repair ${id} is ${state}, so it cannot be cancelled.`, "id");
    if (isUnderWay && !isAllowed(actor.role, "repair.apply"))
      throw new AdministrationError("refused", "Only an administrator can cancel a repair that is being applied.");
    const ended = { notice: `Cancelled by ${actor.name}: ${reason}`, finishedAt: new Date().toISOString() };
    if (writtenAt === null) {
      if (isBusy(record)) this.#run?.stop.abort();
      await store.update(record, { ...ended, state: "cancelled" });
    } else if (force) {
      await abandon(this.#parts, record, ended.notice);
      regulator.pauseFor(undefined);
    } else if (state === "applying") {
      const rollback = { parts: parts?.total ?? 0, ending: "cancelled" } as const;
      await store.update(record, { notice: ended.notice, state: "rolling-back", rollback });
    }
    return summaryOf(record);
  }

  /** A repair is shown as ended while its job still stores that. The next order waits for this instead of being refused. */
  async #untilEndingStored(): Promise<void> {
    if (!this.#parts.store.records.some(isBusy)) await this.jobs.running[0]?.untilEnded(ENDING_WAIT_MS);
  }

  #checkIdle(): void {
    this.jobs.admit();
  }

  #start({ id, state, plannedBy, requested }: RepairRecord, how: { start?: Start; retriesUntil?: number }): void {
    const applies = state !== "planning";
    const title = applies ? `Repair ${id}` : `The planning of repair ${id}`;
    this.#run = { stop: new AbortController(), ...how };
    this.jobs.start({ subject: String(id), title, startedBy: requested?.by ?? plannedBy, data: { id, applies } });
  }

  async #step(job: Job<RepairJob>): Promise<Status> {
    const { store } = this.#parts;
    const record = store.records.find(({ id }) => id === job.data.id);
    // If an open plan is all that the database has, the order to apply it may be lost.
    if (!record || (job.data.applies && !this.#run && isOpen(record))) return LOST;
    const { stop = job, start, retriesUntil = 0 } = this.#run ?? {};
    const signal = AbortSignal.any([job.signal, stop.signal]);
    await store.update(record, {});
    if (record.state === "planning")
      await this.#plan(record, start, signal).catch(async (error: unknown) => {
        if (!signal.aborted) await store.update(record, { state: "failed", notice: this.#noticeOf(error) });
      });
    else if (isBusy(record)) await this.#apply(job, record, signal, retriesUntil);
    if (record.writtenAt !== null) job.data.written = { ...record };
    return endingOf(record);
  }

  #noticeOf(error: unknown): string {
    if (error instanceof AdministrationError) return error.message;
    this.#parts.log.error({ error: error instanceof Error ? error.stack : error }, "a repair failed");
    return "Internal error; see the manager's log.";
  }

  async #create(
    what: Pick<RepairRecord, "selection" | "undoes">,
    options: PlanOptions,
    actor: Actor,
    start: Start,
  ): Promise<RepairSummary> {
    const { store, applications, currentVersion } = this.#parts;
    const { version = currentVersion().hash, dropConflicts, redo = false, runRefused = false } = options;
    if (!applications.deployed.includes(version))
      throw new AdministrationError("not-found", "version: no such version has been deployed.", "version");
    this.#checkIdle();
    if (store.records.filter(isOpen).length >= OPEN_PLANS_MAX)
      throw new AdministrationError(
        "refused",
        `There are ${OPEN_PLANS_MAX} plans already. Cancel those that you do not need.`,
      );
    const record = store.add({
      ...what,
      state: "planning",
      version,
      dropConflicts,
      redo,
      runRefused,
      plannedBy: actor.name,
      plannedAt: new Date().toISOString(),
      revision: 1,
      counts: countsOf(NOTHING),
      undoneBy: null,
      requested: null,
      approved: null,
      parts: null,
      pausedMs: null,
      finishedAt: null,
      notice: null,
      from: null,
      writtenAt: null,
      options: null,
      rollback: null,
    });
    return this.#begin(record, { state: "planning" }, { start });
  }

  async #plan(record: RepairRecord, start: Start | undefined, signal: AbortSignal): Promise<void> {
    if (!start) throw new AdministrationError("conflict", "The manager was restarted. Plan it again.");
    const { store, history, ports, currentVersion } = this.#parts;
    const own = await start(signal);
    const { begin, inherited } = await withEarlierRepairs(this.#parts, record, own);
    const effects = inherited?.effects ?? [];
    const planner = new Planner({ ...emptyPlan({ ...begin, version: record.version }), effects }, ports);
    const onPage = (): void => {
      record.counts = { ...record.counts, examined: planner.examined };
    };
    const release = history.hold(JOB, begin.cursor);
    try {
      if (inherited) await planner.inherit(inherited.values);
      await extend(this.#parts, planner, { signal, onPage, to: await history.end() });
      await partsOf(planner, currentVersion(), record.id, false);
    } finally {
      release();
    }
    const { plan } = planner;
    signal.throwIfAborted();
    // An undo also changes what the plans that it covers have computed.
    const from = record.undoes === null ? own.start : begin.cursor;
    await store.setDocument(record.id, { ...own, start: from, plan, parts: [] });
    await store.update(record, signal.aborted ? {} : { state: "planned", from: begin.cursor, counts: countsOf(plan) });
  }

  async #begin(record: RepairRecord, changes: Partial<RepairRecord>, how = {}): Promise<RepairSummary> {
    this.#checkIdle();
    const stored = this.#parts.store.update(record, { state: "applying", ...changes });
    const summary = summaryOf(record);
    this.#start(record, how);
    await stored;
    return summary;
  }

  /** @param retriesUntil until when it waits for a cluster that is unavailable */
  async #apply(job: Job<RepairJob>, record: RepairRecord, signal: AbortSignal, retriesUntil: number): Promise<void> {
    const { store, regulator, pauseEffects } = this.#parts;
    let pausedAt: number | undefined;
    const resumeEffects = await pauseEffects();
    try {
      while (record.writtenAt === null && !signal.aborted) {
        const error = await this.#prepare(record, signal, (at) => (pausedAt = at));
        if (error === undefined || signal.aborted) break;
        const isTransient = error instanceof AdministrationError && error.code === "unavailable";
        if (!isTransient || this.#parts.jobs.clock.monotonicMs() > retriesUntil) {
          const notice = `Nothing was written. ${this.#noticeOf(error)}`;
          return await store.update(record, { state: "planned", requested: null, approved: null, notice });
        }
        await job.sleep(RESUME_RETRY_MS);
      }
      if (record.writtenAt === null) return;
      await job.save({ data: { ...job.data, written: { ...record } } });
      await writeRepair(this.#parts, record, job.signal);
      if (job.signal.aborted) return;
      regulator.pauseFor(undefined);
      if (pausedAt !== undefined) record.pausedMs = Math.round(performance.now() - pausedAt);
    } finally {
      resumeEffects();
    }
    await store.update(record, {});
  }

  /** Returns what went wrong, with requests resumed; undefined if the repair is ready to be written. */
  async #prepare(record: RepairRecord, signal: AbortSignal, onPause: (at: number) => void): Promise<unknown> {
    const { store, history, regulator } = this.#parts;
    let release: (() => void) | undefined;
    try {
      const document = await store.planned(record.id);
      release = history.hold(JOB, document.plan.cursor);
      await new Preparation(this.#parts, record, document, signal).run(onPause);
      return undefined;
    } catch (error) {
      regulator.pauseFor(undefined);
      return error;
    } finally {
      release?.();
    }
  }
}
