/** Brings a plan up to date before it is written: first beside the traffic, and then over the rest while requests are paused. */
import { setTimeout as sleep } from "node:timers/promises";
import { AdministrationError } from "../../api/actor.ts";
import { compareCursors, cursorAfterSlot } from "../history/cursor.ts";
import type { History, HistoryCursor } from "../history/stream-types.ts";
import type { RegulatorLink } from "../../links/regulator-link.ts";
import { partsOf } from "./planning/parts.ts";
import { Planner, type PlannerPorts } from "./planning/planner.ts";
import type { Version } from "./planning/reexecution.ts";
import type { RepairDocument, RepairRecord, RepairStore } from "./repair-store.ts";
import { JOB } from "./selection.ts";
import { countsOf, needsReview } from "./views.ts";

export interface PreparingParts {
  readonly store: RepairStore;
  readonly history: History;
  readonly regulator: Pick<RegulatorLink, "pauseFor" | "readPause">;
  readonly ports: PlannerPorts;
  readonly currentVersion: () => Version;
}

/** How long requests are paused to bring a plan up to date. After that they resume, and the repair tries again. @limit Repair */
const PREPARATION_MS = 5_000;
const PAUSES_MAX = 3;
const POLL_MS = 20;
/** Rounds of catching up before a pause. One that takes less than {@link CAUGHT_UP_MS} is the last. */
const ROUNDS_MAX = 8;
const CAUGHT_UP_MS = 300;

export interface Extension {
  readonly signal: AbortSignal;
  /** Default: the end of history. */
  readonly to?: HistoryCursor;
  readonly isUrgent?: boolean;
  readonly onPage?: () => void;
}

export async function extend(parts: PreparingParts, planner: Planner, extension: Extension): Promise<void> {
  const { signal, onPage, ...range } = extension;
  for await (const page of parts.history.read({ ...range, job: JOB, from: planner.cursor, signal })) {
    await planner.take(page, signal);
    onPage?.();
  }
}

/** Where history ends once no request is in flight; undefined if `signal` comes first. */
async function drained(
  { regulator, history }: PreparingParts,
  id: number,
  signal: AbortSignal,
): Promise<HistoryCursor | undefined> {
  for (; !signal.aborted; await sleep(POLL_MS)) {
    const status = await regulator.readPause().catch(() => undefined);
    if (status?.repair !== id || status.drainedAt === null) continue;
    const end = await history.end({ isComplete: true });
    if (compareCursors(end, cursorAfterSlot(status.drainedAt)) >= 0) return end;
  }
  return undefined;
}

export class Preparation {
  readonly #parts: PreparingParts;
  readonly #record: RepairRecord;
  readonly #document: RepairDocument;
  readonly #planner: Planner;
  readonly #signal: AbortSignal;

  constructor(parts: PreparingParts, record: RepairRecord, document: RepairDocument, signal: AbortSignal) {
    this.#parts = parts;
    this.#record = record;
    this.#document = document;
    this.#planner = new Planner(document.plan, parts.ports);
    this.#signal = signal;
  }

  /**
   * Returns with requests paused and the parts stored, or throws.
   * @param onPause called with the time at which each pause begins
   */
  async run(onPause: (at: number) => void): Promise<void> {
    const { regulator } = this.#parts;
    for (let pauses = 0; pauses < PAUSES_MAX; pauses++) {
      await this.#catchUp();
      const lapse = new AbortController();
      const timer = setTimeout(() => {
        lapse.abort();
        regulator.pauseFor(undefined);
      }, PREPARATION_MS);
      onPause(performance.now());
      regulator.pauseFor(this.#record.id);
      const isReady = await this.#complete(lapse.signal).finally(() => clearTimeout(timer));
      if (isReady) return;
    }
    throw new AdministrationError(
      "unavailable",
      `The requests in flight did not finish within ${PREPARATION_MS / 1_000} s, or the plan could not keep up with them.`,
    );
  }

  /** Also loads the values that the parts need, so that little is left to do in the pause. */
  async #catchUp(): Promise<void> {
    for (let round = 0, tookMs = Infinity; round < ROUNDS_MAX && tookMs > CAUGHT_UP_MS; round++) {
      const startedAt = performance.now();
      await this.#extend({});
      if (round === 0) await this.#split();
      tookMs = performance.now() - startedAt;
    }
  }

  async #complete(lapse: AbortSignal): Promise<boolean> {
    const { store } = this.#parts;
    const to = await drained(this.#parts, this.#record.id, lapse);
    if (to === undefined) return false;
    await this.#extend({ to });
    const parts = await this.#split();
    const { plan } = this.#planner;
    await store.setDocument(this.#record.id, { ...this.#document, plan, parts });
    this.#signal.throwIfAborted();
    if (lapse.aborted) return false;
    Object.assign(this.#record, { writtenAt: to, counts: countsOf(plan), parts: { written: 0, total: parts.length } });
    return true;
  }

  #split(): Promise<RepairDocument["parts"]> {
    const { id, options } = this.#record;
    return partsOf(this.#planner, this.#parts.currentVersion(), id, options?.sendNewEffects === true);
  }

  async #extend(range: Pick<Extension, "to">): Promise<void> {
    const { store, regulator } = this.#parts;
    const record = this.#record;
    await extend(this.#parts, this.#planner, { ...range, isUrgent: true, signal: this.#signal });
    const { plan } = this.#planner;
    const counts = countsOf(plan);
    const hasConflicts = counts.conflicts > 0 && !record.dropConflicts;
    if (!hasConflicts && (record.options?.includeLater || !needsReview(record.counts, counts))) return;
    regulator.pauseFor(undefined);
    await store.setDocument(record.id, { ...this.#document, plan });
    Object.assign(record, { counts, revision: record.revision + 1 });
    throw new AdministrationError(
      "conflict",
      "Requests or deliveries of effects after the plan was made have added changed outcomes, conflicts or effects. Review the plan again.",
    );
  }
}
