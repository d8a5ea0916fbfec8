/**
 * The console's event feed. Events are numbered 1, 2, 3 … without gaps, in the order in which they become visible, so a
 * reader that resumes from its last number misses nothing, however many processes append. Traffic counters are not
 * stored here.
 */
import type { FeedEvent, FeedEventKind, FeedEventOf, FeedFact } from "@redoubt/shared";
import type { FeedEvent as FeedEventRow } from "../generated/manager/client.ts";
import { lockForTransaction } from "./locks.ts";
import { Repository } from "./repository.ts";
import { storableJson, storableText } from "./storable.ts";

/** Stored with an event's fields, but never shown. */
export const SOURCE = "source:";

/** Oldest and newest kept event; both 0 when there is none. */
export interface FeedRange {
  readonly oldest: number;
  readonly latest: number;
}

export class FeedRepository extends Repository {
  /**
   * Numbers and keeps the facts, in their order; all of them or, on an error, none.
   * @param sources for each fact the name of what it was made of, if it has one: a manager that was killed while it recorded
   * something finds out by it what it had recorded
   */
  async append(
    facts: readonly FeedFact[],
    at: Date,
    sources: readonly (string | undefined)[] = [],
  ): Promise<FeedEvent[]> {
    if (facts.length === 0) return [];
    return this.client.$transaction(async (transaction) => {
      await lockForTransaction(transaction, "feed");
      const last = await transaction.feedEvent.findFirst({ orderBy: { number: "desc" }, select: { number: true } });
      const first = Number(last?.number ?? 0n) + 1;
      const rows = facts.map(({ kind, severity, ...payload }, index) => ({
        number: first + index,
        at,
        kind,
        severity,
        payload: storableJson({ ...payload, ...(sources[index] === undefined ? {} : { [SOURCE]: sources[index] }) }),
      }));
      // One parameter for all rows. Prisma takes milliseconds to compile each row of a `createMany`.
      const stored = await transaction.$queryRaw<FeedEventRow[]>`
        INSERT INTO "FeedEvent" SELECT * FROM jsonb_populate_recordset(NULL::"FeedEvent", ${JSON.stringify(rows)}::jsonb)
        RETURNING *`;
      return stored.map(toEvent).sort((one, other) => one.number - other.number);
    });
  }

  /** Events with a number greater than `number`, in order. */
  async after(number: number, limit: number): Promise<FeedEvent[]> {
    const rows = await this.client.feedEvent.findMany({
      where: { number: { gt: BigInt(number) } },
      orderBy: { number: "asc" },
      take: limit,
    });
    return rows.map(toEvent);
  }

  /** The newest events of one kind, newest first. */
  async newestOf<Kind extends FeedEventKind>(kind: Kind, limit: number): Promise<FeedEventOf<Kind>[]> {
    const rows = await this.client.feedEvent.findMany({ where: { kind }, orderBy: { number: "desc" }, take: limit });
    return rows.map((row) => toEvent(row) as FeedEventOf<Kind>);
  }

  /** The newest events in which one of these fields is exactly `name`, newest first. */
  async newestAbout(fields: readonly string[], name: string, limit: number): Promise<FeedEvent[]> {
    const where = { OR: fields.map((field) => ({ payload: { path: [field], equals: storableText(name) } })) };
    const rows = await this.client.feedEvent.findMany({ where, orderBy: { number: "desc" }, take: limit });
    return rows.map(toEvent);
  }

  async range(): Promise<FeedRange> {
    const { _min, _max } = await this.client.feedEvent.aggregate({ _min: { number: true }, _max: { number: true } });
    return { oldest: Number(_min.number ?? 0n), latest: Number(_max.number ?? 0n) };
  }

  /**
   * Deletes all but the newest `keep` events (at least one, to preserve the numbering). Returns the oldest number left.
   * @param heldFrom the first event of this time or later stays, with all that follow it
   */
  async prune(keep: number, heldFrom: Date): Promise<number> {
    const { latest } = await this.range();
    const newest = latest - Math.max(keep, 1) + 1;
    const held = await this.client.feedEvent.findFirst({
      where: { number: { lt: newest }, at: { gte: heldFrom } },
      orderBy: { number: "asc" },
      select: { number: true },
    });
    await this.client.feedEvent.deleteMany({ where: { number: { lt: held?.number ?? newest } } });
    return (await this.range()).oldest;
  }
}

/** Only `append` writes rows, from typed events, so their shape is known. */
function toEvent({ number, at, kind, severity, payload }: FeedEventRow): FeedEvent {
  const { [SOURCE]: _source, ...facts } = payload as Record<string, unknown>;
  return { ...facts, number: Number(number), at: at.toISOString(), kind, severity } as FeedEvent;
}
