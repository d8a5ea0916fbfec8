/** One run of a version's acceptance tests over the history. */
import { isReserved } from "@redoubt/application";
import { GENESIS_OPERATION } from "@redoubt/protocol";
import { AdministrationError } from "../../api/actor.ts";
import { parseCursor } from "./cursor.ts";
import type { FilteredRange } from "./filter.ts";
import type { Judge, Judgement } from "./judge.ts";
import type { ChangeFacts, History, HistoryChange } from "./stream-types.ts";
import { summaryOf } from "./summary.ts";
import type { CheckedChange, CheckSummary } from "./types.ts";

/** Failing changes that a history check lists. Further ones are only counted. @limit Administration */
export const FAILURES_MAX = 50_000;
const UNJUDGED_MAX = 1_000;
const DETAIL_LENGTH_MAX = 500;

export interface RunParts {
  readonly history: History;
  readonly range: FilteredRange;
  readonly judge: Judge;
  /** Requests that a repair has removed. */
  readonly removed: Pick<ReadonlySet<string>, "has">;
  readonly onError: (error: unknown) => void;
}

/** Redoubt's own operations have no tests that an application could tighten. */
const isOfApplication = ({ operation }: ChangeFacts): boolean =>
  !isReserved(operation) && operation !== GENESIS_OPERATION;

export class CheckRun {
  readonly failed: CheckedChange[] = [];
  readonly unjudged: CheckedChange[] = [];
  /** Never rejects. */
  readonly ended: Promise<void>;
  readonly #summary: CheckSummary;
  readonly #stop = new AbortController();
  readonly #startedAt = performance.now();

  constructor(about: Pick<CheckSummary, "id" | "version" | "since" | "droppedBefore" | "startedBy">, parts: RunParts) {
    this.#summary = {
      ...about,
      state: "running",
      startedAt: new Date().toISOString(),
      durationMs: 0,
      progress: 0,
      counts: { checked: 0, passed: 0, failed: 0, unjudged: 0, repaired: 0 },
      problem: null,
    };
    this.ended = this.#run(parts);
  }

  get summary(): CheckSummary {
    if (this.#summary.state === "running") this.#summary.durationMs = Math.round(performance.now() - this.#startedAt);
    return structuredClone(this.#summary);
  }

  cancel(): void {
    this.#end("cancelled");
    this.#stop.abort();
  }

  #end(state: CheckSummary["state"], problem: string | null = null): void {
    if (this.summary.state === "running") Object.assign(this.#summary, { state, problem });
  }

  async #run(parts: RunParts): Promise<void> {
    try {
      await this.#check(parts);
      this.#end("finished");
    } catch (error) {
      const isExplained = error instanceof AdministrationError;
      if (!isExplained && !this.#stop.signal.aborted) parts.onError(error);
      this.#end("failed", isExplained ? error.message : "Internal error; see the manager's log.");
    } finally {
      await parts.judge.close();
    }
  }

  /** The thread tests one page while the next is read. */
  async #check({ history, range, judge, removed }: RunParts): Promise<void> {
    const { signal } = this.#stop;
    const [first, last] = [parseCursor(range.from).slot, parseCursor(range.to).slot];
    const select: FilteredRange["select"] = (change, written) =>
      isOfApplication(change) && range.select(change, written);
    let resume = (): void => undefined;
    signal.addEventListener("abort", () => resume());
    let testing = Promise.resolve();
    for await (const { changes, cursor } of history.read({ ...range, select, job: "A history check", signal })) {
      const earlier = testing;
      const judged = judge.judge(changes);
      await earlier;
      signal.throwIfAborted();
      testing = new Promise<Judgement[]>((resolve) => {
        resume = () => resolve([]);
        void judged.then(resolve);
      }).then((judgements) => {
        if (signal.aborted) return;
        for (const [index, change] of changes.entries()) this.#count(change, judgements[index] as Judgement, removed);
        this.#summary.progress = last === first ? 1 : (parseCursor(cursor).slot - first) / (last - first);
      });
    }
    await testing;
  }

  #count(change: HistoryChange, judgement: Judgement, removed: RunParts["removed"]): void {
    const { counts } = this.#summary;
    counts.checked++;
    if (judgement.kind === "pass") counts.passed++;
    else if (removed.has(change.requestId)) counts.repaired++;
    else {
      const isFailure = judgement.kind === "fail";
      const [list, lengthMax] = isFailure ? [this.failed, FAILURES_MAX] : [this.unjudged, UNJUDGED_MAX];
      counts[isFailure ? "failed" : "unjudged"]++;
      const detail = judgement.detail.slice(0, DETAIL_LENGTH_MAX);
      if (list.length < lengthMax) list.push({ ...summaryOf(change), check: judgement.check, detail });
    }
  }
}
