/** Counts deletions by day, and finds the days that have unusually many. */
import { z } from "zod";

export const DAY_MS = 86_400_000;
/** Deletions of objects with personal data in one day (UTC) that never open an incident. @limit Retention */
const USUAL_DELETIONS_MIN = 20;
/** More deletions than this multiple of the median day open an incident. @limit Retention */
const USUAL_DELETIONS_FACTOR = 5;
const DAYS_KEPT = 28;
/** A median needs this many days. Until then, and after a sudden rise, what an administrator has accepted counts. */
const DAYS_MIN = 3;

export const tallySchema = z.object({
  /** Deletions up to this time are counted. */
  through: z.number(),
  /** Counts by day since 1970, oldest first. */
  days: z.array(z.tuple([z.number(), z.number()])),
  accepted: z.object({ at: z.number(), count: z.number() }).nullable(),
});
export type Tally = z.infer<typeof tallySchema>;

export const NO_DELETIONS: Tally = { through: 0, days: [], accepted: null };

export interface Burst {
  readonly from: number;
  readonly until: number;
  /** Of its worst day. */
  readonly count: number;
  readonly limit: number;
}

const dayOf = (at: number): number => Math.floor(at / DAY_MS);

/** The days of an open burst say nothing about what is usual, or an intruder could raise the limit by going on. */
function limitOn(day: number, counts: ReadonlyMap<number, number>, { accepted }: Tally, open?: Burst): number {
  const end = open ? Math.min(day, dayOf(open.from) + 1) : day;
  const start = Math.max(end - DAYS_KEPT, Math.min(end, ...counts.keys()));
  const before = Array.from({ length: end - start }, (_, index) => counts.get(start + index) ?? 0);
  const median = before.length < DAYS_MIN ? 0 : (before.sort((a, b) => a - b)[(before.length - 1) >> 1] as number);
  const granted = accepted && day - dayOf(accepted.at) <= DAYS_MIN ? 2 * accepted.count : 0;
  return Math.max(USUAL_DELETIONS_MIN, USUAL_DELETIONS_FACTOR * median, granted);
}

/** Adds the deletions that are not counted yet. The result has the open burst, which may have begun or grown. */
export function countDeletions(
  tally: Tally,
  times: readonly number[],
  open: Burst | undefined,
): { readonly tally: Tally; readonly burst: Burst | undefined } {
  const added = times.filter((at) => at > tally.through).sort((one, other) => one - other);
  const through = added.at(-1);
  if (through === undefined) return { tally, burst: open };
  const counts = new Map(tally.days);
  const limits = new Map<number, number>();
  let burst = open;
  for (const at of added) {
    const day = dayOf(at);
    const count = (counts.get(day) ?? 0) + 1;
    const limit = limits.get(day) ?? limitOn(day, counts, tally, burst);
    counts.set(day, count);
    limits.set(day, limit);
    if (count <= limit) continue;
    const from = burst?.from ?? Math.max(at - DAY_MS, tally.accepted ? Math.min(at, tally.accepted.at) : 0);
    burst = burst && burst.count >= count ? { ...burst, until: at } : { from, until: at, count, limit };
  }
  const days = [...counts].filter(([day]) => day >= dayOf(through) - DAYS_KEPT);
  return { tally: { ...tally, through, days }, burst };
}
