/**
 * Each decision is a job with a result for every request. Released requests run one after another in the regulator; this
 * file follows them there and stores their outcomes, also after a restart of the manager.
 */
import { randomUUID } from "node:crypto";
import type { ReviewJobRow, ReviewResultRow } from "@redoubt/database";
import type { RequestId, ReviewEffects } from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import { toSummary } from "./quarantine-item.ts";
import type { ReviewJob, ReviewJobSummary, ReviewOutcome } from "./types.ts";

const FOLLOW_MS = 250;
const RETRY_MS = 2_000;
const FOLLOWED_AT_ONCE = 32;

type ReviewJobsParts = BaseParts<"database" | "regulator">;

export class ReviewJobs {
  readonly #parts: ReviewJobsParts;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(parts: ReviewJobsParts) {
    this.#parts = parts;
  }

  open(): void {
    this.#followIn(0);
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  /** Records a decision that the regulator has applied. Returns the job's ID. */
  async start(
    decision: ReviewJob["decision"],
    by: string,
    { requestIds, runs, skipped }: ReviewEffects,
  ): Promise<string> {
    const id = randomUUID();
    const runsAs = new Map(runs.map((run) => [run.requestId, run.runsAs]));
    const results = [
      ...requestIds.map((requestId) => {
        const run = runsAs.get(requestId) ?? null;
        return { requestId, runsAs: run, outcome: run === null ? "decided" : "waiting" };
      }),
      ...skipped.map((requestId) => ({ requestId, runsAs: null, outcome: "skipped" })),
    ];
    const job = { id, decision, by, at: new Date() };
    await this.#parts.database.persistently((store) => store.reviewJobs.add(job, results));
    if (runs.length > 0) this.#followIn(FOLLOW_MS);
    return id;
  }

  async list(limit: number): Promise<ReviewJobSummary[]> {
    return (await this.#parts.database.answering((store) => store.reviewJobs.newest(limit))).map(summaryOf);
  }

  async get(jobId: string): Promise<ReviewJob> {
    const { database } = this.#parts;
    const job = await database.answering((store) => store.reviewJobs.get(jobId));
    if (!job) throw new AdministrationError("not-found", "No decision has this ID.", "jobId");
    const rows = await database.answering((store) =>
      store.quarantine.getAll(job.results.map(({ requestId }) => requestId)),
    );
    const requests = new Map(rows.map((row) => [row.requestId, toSummary(row)]));
    const results = job.results.flatMap(({ requestId, runsAs, outcome, replyStatus }) => {
      const request = requests.get(requestId);
      return request ? [{ request, runsAs, outcome: outcome as ReviewOutcome, replyStatus }] : [];
    });
    return { ...summaryOf(job), results };
  }

  #followIn(delayMs: number): void {
    if (this.#isClosed) return;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#follow().then(
        (hasMore) => hasMore && this.#followIn(FOLLOW_MS),
        // The regulator or the database is down.
        () => this.#followIn(RETRY_MS),
      );
    }, delayMs);
  }

  /** Returns false once no run is left. */
  async #follow(): Promise<boolean> {
    const { database } = this.#parts;
    const waiting = await database.answering((store) => store.reviewJobs.waiting(FOLLOWED_AT_ONCE));
    for (const result of waiting) {
      const ending = await this.#endingOf(result.runsAs as RequestId);
      if (!ending) break;
      await database.answering((store) => store.reviewJobs.finish(result, ending));
    }
    return waiting.length > 0;
  }

  /** L3 is read first: a request only ever moves from there to one of the other logs. */
  async #endingOf(requestId: RequestId): Promise<Pick<ReviewResultRow, "outcome" | "replyStatus"> | undefined> {
    const entryIn = async (log: "L1" | "L2" | "L3") =>
      (await this.#parts.regulator.readLog(log, 1, requestId)).entries[0];
    if (await entryIn("L3")) return undefined;
    const verified = await entryIn("L2");
    if (verified) return { outcome: "replied", replyStatus: Number(verified.status) };
    return { outcome: (await entryIn("L1")) ? "failed" : "unknown", replyStatus: null };
  }
}

function summaryOf({ id, decision, by, at, results }: ReviewJobRow): ReviewJobSummary {
  const count = (isCounted: (result: ReviewResultRow) => boolean): number => results.filter(isCounted).length;
  return {
    jobId: id,
    decision: decision as ReviewJob["decision"],
    by,
    at: at.toISOString(),
    total: results.length,
    waiting: count(({ outcome }) => outcome === "waiting"),
    unsuccessful: count(
      ({ outcome, replyStatus }) => outcome === "failed" || outcome === "unknown" || (replyStatus ?? 0) >= 400,
    ),
  };
}
