/**
 * Hourly failure counts of servers and nodes, so a server in a crash loop takes no more space than one that crashed
 * once.
 */
import type { Failure } from "../generated/manager/client.ts";
import { Repository } from "./repository.ts";
import { indexedLengthMax, storableText } from "./storable.ts";

export type CountedFailure = Failure;

export interface NewFailure {
  readonly subject: string;
  readonly component: string;
  readonly node: string;
  readonly cause: string;
  readonly at: Date;
}

const HOUR_MS = 60 * 60_000;
const READ_MAX = 20_000;

export class FailureRepository extends Repository {
  /**
   * Idempotent: a failure that is no later than the last one with the same subject, cause and hour is not counted
   * again.
   */
  async count({ at, cause: text, ...of }: NewFailure): Promise<void> {
    const cause = storableText(text, indexedLengthMax);
    const hour = new Date(Math.floor(at.getTime() / HOUR_MS) * HOUR_MS);
    const { count } = await this.client.failure.updateMany({
      where: { subject: of.subject, cause, hour, lastAt: { lt: at } },
      data: { count: { increment: 1 }, lastAt: at },
    });
    if (count > 0) return;
    await this.client.failure.createMany({
      data: [{ ...of, cause, hour, firstAt: at, lastAt: at }],
      skipDuplicates: true,
    });
  }

  /** Newest first. */
  async since(from: Date): Promise<CountedFailure[]> {
    return this.client.failure.findMany({
      where: { lastAt: { gte: from } },
      orderBy: { hour: "desc" },
      take: READ_MAX,
    });
  }

  async forgetBefore(hour: Date): Promise<void> {
    await this.client.failure.deleteMany({ where: { hour: { lt: hour } } });
  }
}
