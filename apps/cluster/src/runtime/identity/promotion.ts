/** Tells a promoted standby, which may lack the last changes, from other older copies of a database (ADR 0054). */
import { type FoundStamp, isLaterTimeline } from "@redoubt/database/examine";

/**
 * How long before a host last saw the former primary the oldest change may be that a promoted standby lacks.
 * @limit Timeouts
 */
export const FAILOVER_GAP_MAX_MS = 300_000;
const REVISIONS_MAX = 2_000;

/** What a host knows of an external database's primary. */
export interface KnownPrimary {
  readonly timeline: string;
  /** When it last answered, to within half a minute. */
  readonly seenAt: number;
  /** The stamp's latest revisions, oldest first. */
  readonly revisions: readonly number[];
}

export interface Promotion {
  /** The times of the first and the last recorded change that the database lacks; undefined if it lacks none. */
  readonly lost: { readonly from: number; readonly to: number } | undefined;
}

/** Undefined unless the database is a promoted standby that no manager has recovered yet, and lacks little enough. */
export function promotionOf(
  record: { readonly stamp?: { id: string; revision: number }; readonly primary?: KnownPrimary } | undefined,
  found: FoundStamp,
): Promotion | undefined {
  if (typeof found === "string" || found.timeline === undefined || found.timeline === found.server) return undefined;
  const { stamp, primary } = record ?? {};
  if (stamp !== undefined && stamp.id !== found.id) return undefined;
  if (stamp === undefined || found.revision >= stamp.revision)
    return isLaterTimeline(found.server, found.timeline) ? { lost: undefined } : undefined;
  if (primary === undefined || !isLaterTimeline(found.server, primary.timeline)) return undefined;
  const position = primary.revisions.indexOf(found.revision);
  // If this host never saw that revision, the next change may have followed at once.
  const from = position === -1 ? found.revision : (primary.revisions[position + 1] ?? stamp.revision);
  const gapMs = Math.max(primary.seenAt, stamp.revision) - from;
  return gapMs <= FAILOVER_GAP_MAX_MS ? { lost: { from, to: stamp.revision } } : undefined;
}

/** Keeps the revisions that a standby with an acceptable gap can have. */
export function withRevision(revisions: readonly number[], revision: number): number[] {
  const all = [...revisions.filter((each) => each < revision), revision];
  const firstRecent = all.findIndex((each) => revision - each <= FAILOVER_GAP_MAX_MS);
  return all.slice(Math.max(0, firstRecent - 1)).slice(-REVISIONS_MAX);
}
