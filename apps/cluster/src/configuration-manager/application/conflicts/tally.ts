/**
 * Adds up the running totals of successive regulators. Each row remembers the last total that it took, so a report counts
 * once even if two managers receive it. Pure.
 */
import {
  CONFLICT_EXAMPLES_MAX,
  CONFLICTS_COUNTED_MAX,
  COUNTED_KINDS,
  type ConflictTotal,
  conflictKeyOf,
  trimOldest,
} from "@redoubt/shared";
import { z } from "zod";
import type { ConflictCount } from "./types.ts";

const HOUR_MS = 3_600_000;
const HOURS_KEPT = 24;
/** How long examples of conflicts are kept. A count without any is not listed. @limit Administration */
const EXAMPLES_KEPT_MS = 30 * 24 * HOUR_MS;

const rowSchema = z.object({
  operation: z.string(),
  kind: z.enum(COUNTED_KINDS),
  objectType: z.string(),
  name: z.string(),
  taken: z.object({ first: z.string(), total: z.number() }),
  total: z.number(),
  since: z.number(),
  /** `hour` counts from 1970. */
  hours: z.array(z.object({ hour: z.number(), count: z.number() })),
  examples: z.array(z.object({ requestId: z.string(), caller: z.string(), at: z.number() })),
});
export type Row = z.infer<typeof rowSchema>;

const hourOf = (at: number): number => Math.floor(at / HOUR_MS);
const recentHours = (hours: Row["hours"], now: number): Row["hours"] =>
  hours.filter(({ hour }) => hour > hourOf(now) - HOURS_KEPT);
const iso = (at: number): string => new Date(at).toISOString();

export class ConflictTally {
  /** The one that rose last is last. */
  readonly #rows = new Map<string, Row>();

  /** @param stored the JSON of earlier {@link rows} */
  constructor(stored: unknown) {
    for (const each of Array.isArray(stored) ? stored : []) {
      const row = rowSchema.safeParse(each).data;
      if (row) this.#rows.set(conflictKeyOf(row), row);
    }
  }

  get rows(): Row[] {
    return [...this.#rows.values()];
  }

  /** Returns true if the count has risen. */
  take(running: ConflictTotal, now: number): boolean {
    const taken = this.#rows.get(conflictKeyOf(running))?.taken;
    return this.add(running, now, running.total - (taken?.first === running.first ? taken.total : 0));
  }

  /** The same for a number of new requests. */
  add(given: ConflictTotal, now: number, increase = given.total): boolean {
    const { first, total, examples, applicationVersion: _, ...subject } = given;
    const key = conflictKeyOf(subject);
    const before = this.#rows.get(key);
    if (increase <= 0) return false;
    const hours = recentHours(before?.hours ?? [], now);
    const current = hours.find(({ hour }) => hour === hourOf(now));
    const isListed = (id: string): boolean => before?.examples.some(({ requestId }) => requestId === id) === true;
    const added = examples.slice(0, increase).filter(({ requestId }) => !isListed(requestId));
    this.#rows.delete(key);
    this.#rows.set(key, {
      ...subject,
      taken: { first, total },
      total: (before?.total ?? 0) + increase,
      since: before?.since ?? examples.at(-1)?.at ?? now,
      hours: [
        ...hours.filter((each) => each !== current),
        { hour: hourOf(now), count: (current?.count ?? 0) + increase },
      ],
      examples: [...added, ...(before?.examples ?? [])].slice(0, CONFLICT_EXAMPLES_MAX),
    });
    trimOldest(this.#rows, CONFLICTS_COUNTED_MAX);
    return true;
  }

  /** Examples name callers, so they are not kept for good. Returns true if any was dropped. */
  dropOldExamples(now: number): boolean {
    const isOld = ({ at }: Row["examples"][number]): boolean => now - at >= EXAMPLES_KEPT_MS;
    const aged = this.rows.filter(({ examples }) => examples.some(isOld));
    for (const row of aged) row.examples = row.examples.filter((each) => !isOld(each));
    return aged.length > 0;
  }

  list(now: number): ConflictCount[] {
    return this.rows
      .filter(({ examples }) => examples.length > 0)
      .map(({ operation, kind, objectType, name, hours, total, since, examples }) => ({
        operation,
        kind,
        objectType,
        name,
        lastDay: recentHours(hours, now).reduce((sum, { count }) => sum + count, 0),
        total,
        since: iso(since),
        examples: examples.map(({ requestId, caller, at }) => ({ requestId, caller, at: iso(at) })),
      }))
      .sort(
        (one, other) => other.lastDay - one.lastDay || other.total - one.total || other.since.localeCompare(one.since),
      );
  }
}
