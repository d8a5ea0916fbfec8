/**
 * Merges one page of versions in any state, newest first: verified versions from a master's database, and the others as
 * reported by replicas. Within a slot, verified versions come before those that the slot aborted. Pure.
 */
import type { ChangeDescription, ServerName, VersionCursor, VersionReference } from "@redoubt/shared";
import type { FoundVersions, StoredVersionEntry, ReportedChanges } from "../../links/state-link.ts";
import type { FoundVersion } from "./types.ts";

/** A change and the replicas that report it. */
export interface KnownChange extends ChangeDescription {
  readonly toldBy: readonly ServerName[];
}

/** A page cursor. `ended` counts the versions aborted in its slot that were already returned. */
export interface PagePlace extends VersionCursor {
  readonly ended: number;
}

export const writePlace = ({ at, slot, index, ended }: PagePlace): string =>
  `${at}.${slot}.${index}${ended === 0 ? "" : `.${ended}`}`;

export function readPlace(place: string): PagePlace {
  const [at = 0, slot = 0, index = 0, ended = 0] = place.split(".").map(Number);
  return { at, slot, index, ended };
}

/** A change is no longer pending once any replica reports its outcome, even if others lag. */
export function mergeChanges(reported: readonly ReportedChanges[]): KnownChange[] {
  const known = new Map<string, KnownChange>();
  for (const { server, changes } of reported)
    for (const change of changes) {
      const before = known.get(change.digest);
      const toldBy = [...(before?.toldBy ?? []), server];
      known.set(change.digest, { ...(before && before.status !== "pending" ? before : change), toldBy });
    }
  return [...known.values()];
}

export const isoOf = (at: number): string => new Date(at).toISOString();

export const toVerified = (entry: StoredVersionEntry): FoundVersion => {
  const { object, number, epoch, requestId, executionServer, testers, c1, c2, slot, at } = entry;
  return {
    object,
    number,
    epoch,
    status: "verified" as const,
    requestId,
    executionServer,
    testers: [...testers],
    c1,
    c2,
    slot,
    at: isoOf(at),
  };
};

/** An unverified version and the change that wrote it, which is used to explain why it is invalid. */
export interface UnverifiedRow {
  readonly version: FoundVersion;
  readonly change: KnownChange;
}

function toUnverified(change: KnownChange, { object, number, epoch, c1 }: VersionReference): UnverifiedRow {
  const { requestId, executionServer, end, admittedAt, toldBy } = change;
  const version: FoundVersion = {
    object,
    number,
    epoch,
    status: end ? "invalid" : "pending",
    requestId,
    executionServer,
    testers: [],
    c1,
    c2: null,
    slot: end?.slot ?? null,
    at: isoOf(end?.at ?? admittedAt),
    toldBy: [...toldBy],
  };
  return { version, change };
}

/** `order`: within a slot, verified versions count down to 0 and aborted ones continue below 0. */
interface Placed {
  readonly at: number;
  readonly slot: number;
  readonly order: number;
  readonly version: FoundVersion;
  readonly change?: KnownChange;
}

export interface PageParts {
  /** Verified versions from the cursor on, and whether more follow. */
  readonly verified: Pick<FoundVersions, "versions" | "next">;
  readonly changes: readonly KnownChange[];
  readonly before: PagePlace | undefined;
  readonly limit: number;
  /** Versions filtered by server are ordered by slot, others by time. */
  readonly byTime: boolean;
  /** The most pending versions on the page. */
  readonly pendingMax: number;
}

export interface Page {
  readonly rows: readonly { readonly version: FoundVersion; readonly change?: KnownChange }[];
  readonly next: PagePlace | null;
}

export function pageOf({ verified, changes, before, limit, byTime, pendingMax }: PageParts): Page {
  const isNewer = (one: Omit<Placed, "version">, other: Omit<Placed, "version">): number =>
    (byTime ? other.at - one.at : 0) || other.slot - one.slot || other.order - one.order;
  const from = before && { ...before, order: before.ended > 0 ? -before.ended : before.index };
  const decided: Placed[] = [
    ...verified.versions.map((entry) => ({
      at: entry.at,
      slot: entry.slot,
      order: entry.index,
      version: toVerified(entry),
    })),
    ...placeEnded(changes).filter((item) => from === undefined || isNewer(from, item) < 0),
  ].sort(isNewer);
  const isVerified = new Set(verified.versions.map(({ changeDigest }) => changeDigest as string));
  const pending = changes
    .filter(({ status, digest }) => status === "pending" && !isVerified.has(digest))
    .sort((one, other) => other.admittedAt - one.admittedAt)
    .flatMap((change) => change.writes.map((write) => toUnverified(change, write)))
    .slice(0, before === undefined ? pendingMax : 0);
  const shown = decided.slice(0, limit - pending.length);
  const last = shown.at(-1);
  const isMore = decided.length > shown.length || verified.next !== null;
  return { rows: [...pending, ...shown], next: isMore && last ? placeAfter(last) : null };
}

/** The order within a slot must be the same for every page, whichever replicas answer. */
function placeEnded(changes: readonly KnownChange[]): Placed[] {
  const bySlot = new Map<number, UnverifiedRow[]>();
  for (const change of changes) {
    if (change.status !== "invalid" || !change.end) continue;
    const rows = change.writes.map((write) => toUnverified(change, write));
    bySlot.set(change.end.slot, [...(bySlot.get(change.end.slot) ?? []), ...rows]);
  }
  return [...bySlot].flatMap(([slot, rows]) =>
    rows.sort(inOneSlot).map(({ version, change }, index) => {
      return { at: Date.parse(version.at), slot, order: -1 - index, version, change };
    }),
  );
}

const inOneSlot = ({ version: one }: UnverifiedRow, { version: other }: UnverifiedRow): number =>
  one.object.localeCompare(other.object, "en", { numeric: true }) ||
  other.number - one.number ||
  (one.c1 < other.c1 ? -1 : 1);

const placeAfter = ({ at, slot, order }: Placed): PagePlace =>
  order >= 0 ? { at, slot, index: order, ended: 0 } : { at, slot, index: 0, ended: -order };
