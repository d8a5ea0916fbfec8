/** One run of a version's acceptance tests over the history. */
import { isReserved } from "@redoubt/application/internal";
import { GENESIS_OPERATION } from "@redoubt/protocol";
import { failureIn } from "@redoubt/shared";
import { parseCursor } from "./cursor.ts";
import type { FilteredRange } from "./filter.ts";
import type { Judge, Judgement } from "./judge.ts";
import type { ChangeFacts, History, HistoryChange } from "./stream-types.ts";
import { summaryOf } from "./summary.ts";
import type { CheckedChange, CheckSummary } from "./types.ts";
import type { PastRanges } from "./past-ranges.ts";

/** Failing changes that a history check lists. Further ones are only counted. @limit Administration */
export const FAILURES_MAX = 50_000;
const UNJUDGED_MAX = 1_000;
const DETAIL_LENGTH_MAX = 500;

export interface RunParts {
  readonly history: History;
  readonly range: FilteredRange;
  readonly judge: Judge;
  readonly ranges?: Pick<PastRanges, "follows" | "take">;
  /** Requests that a repair has removed. */
  readonly removed: Pick<ReadonlySet<string>, "has">;
}

/** Redoubt's own operations have no tests that an application could tighten. */
const isOfApplication = ({ operation }: ChangeFacts): boolean =>
  !isReserved(operation) && operation !== GENESIS_OPERATION;

/** It has changed and revealed nothing, so there is nothing to judge. */
const isFailure = ({ reply, writes }: HistoryChange): boolean => writes.length === 0 && failureIn(reply) !== undefined;

export class CheckRun {
  readonly failed: CheckedChange[] = [];
  readonly unjudged: CheckedChange[] = [];
  readonly counts: CheckSummary["counts"] = { checked: 0, passed: 0, failed: 0, unjudged: 0, repaired: 0 };
  progress = 0;

  /** The thread tests one page while the next is read. */
  async check({ history, range, judge, ranges, removed }: RunParts, signal: AbortSignal): Promise<void> {
    const [first, last] = [parseCursor(range.from).slot, parseCursor(range.to).slot];
    const isJudged: FilteredRange["select"] = (change, written) =>
      isOfApplication(change) && range.select(change, written);
    const select: FilteredRange["select"] = (change, written) =>
      isJudged(change, written) || ranges?.follows(written) === true;
    let resume = (): void => undefined;
    signal.addEventListener("abort", () => resume());
    let testing = Promise.resolve();
    for await (const { changes: read, cursor } of history.read({ ...range, select, job: "A history check", signal })) {
      const changes = read.filter((change) => isJudged(change, change.writes) && !isFailure(change));
      const earlier = testing;
      const judged = judge.judge(changes);
      const overlaps = await ranges?.take(read);
      await earlier;
      signal.throwIfAborted();
      testing = new Promise<Judgement[]>((resolve) => {
        resume = () => resolve([]);
        void judged.then(resolve);
      }).then((judgements) => {
        if (signal.aborted) return;
        for (const [index, change] of changes.entries()) {
          const [own, ofRanges] = [judgements[index] as Judgement, overlaps?.get(change)];
          this.#count(change, ofRanges && (ofRanges.kind === "fail" || own.kind === "pass") ? ofRanges : own, removed);
        }
        this.progress = last === first ? 1 : (parseCursor(cursor).slot - first) / (last - first);
      });
    }
    await testing;
  }

  #count(change: HistoryChange, judgement: Judgement, removed: RunParts["removed"]): void {
    const { counts } = this;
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
