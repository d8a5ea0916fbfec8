/** Decisions on quarantined requests, each with a result for every request. */
import type { ReviewJob, ReviewResult } from "../../generated/manager/client.ts";
import { Repository } from "../repository.ts";
import { storableText } from "../storable.ts";

export type ReviewResultRow = ReviewResult;
export type ReviewJobRow = ReviewJob & { readonly results: ReviewResult[] };

const WITH_RESULTS = { results: { orderBy: { position: "asc" } } } as const;

export class ReviewJobRepository extends Repository {
  /** Idempotent. */
  async add(job: ReviewJob, results: readonly Pick<ReviewResult, "requestId" | "runsAs" | "outcome">[]): Promise<void> {
    await this.atomically((client) => [
      client.reviewJob.createMany({ data: [{ ...job, by: storableText(job.by) }], skipDuplicates: true }),
      client.reviewResult.createMany({
        data: results.map((result, position) => ({ ...result, jobId: job.id, position })),
        skipDuplicates: true,
      }),
    ]);
  }

  get(id: string): Promise<ReviewJobRow | null> {
    return this.client.reviewJob.findUnique({ where: { id }, include: WITH_RESULTS });
  }

  /** Newest first. */
  newest(limit: number): Promise<ReviewJobRow[]> {
    return this.client.reviewJob.findMany({ orderBy: { at: "desc" }, take: limit, include: WITH_RESULTS });
  }

  /** Those with a run that has no outcome yet. */
  unfinished(): Promise<ReviewJob[]> {
    return this.client.reviewJob.findMany({ where: { results: { some: { outcome: "waiting" } } } });
  }

  async finish(
    { jobId, position }: ReviewResult,
    ending: Pick<ReviewResult, "outcome" | "replyStatus">,
  ): Promise<void> {
    await this.client.reviewResult.updateMany({ where: { jobId, position, outcome: "waiting" }, data: ending });
  }

  /** The latest run that a release of this request started. */
  runOf(requestId: string): Promise<(ReviewResult & { readonly job: ReviewJob }) | null> {
    return this.client.reviewResult.findFirst({
      where: { requestId, runsAs: { not: null } },
      orderBy: { job: { at: "desc" } },
      include: { job: true },
    });
  }
}
