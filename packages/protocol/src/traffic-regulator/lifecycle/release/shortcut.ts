/**
 * The shortcut releases a reply as soon as every member holds its batch, without waiting for the masters. Its price is paid
 * in a settlement: a batch that one member has and another lacks may have been released, if the second one lies. With the
 * third member down, the masters could neither keep the batch nor abort it, and every write would wait for that member.
 *
 * So the regulator suspends the shortcut when a member falls silent, testers disagree or a settlement is late, and has
 * the masters record the batches that it has released. They may abort any other. The record outlasts this regulator, so the
 * service also returns if it fails together with a second member. The shortcut is used only while the masters have
 * confirmed that it is not suspended, which a new regulator has to ask first (docs/internals/protocol.md §4).
 */
import {
  type ClusterRange,
  type Digest,
  type Epoch,
  LIMITS,
  type ObjectClusterNumber,
  type PrimaryIsMessage,
  type ServerName,
  type Slot,
} from "@redoubt/shared";
import { inRanges } from "../../../ranges.ts";
import { isPrimary } from "../../context.ts";
import { isHeardWithin, type LeasesContext, ping, sendToMasters } from "../../leases/index.ts";
import type { Attempt } from "../../logs/index.ts";

/** How long a member may be silent, or an epoch unsettled, before the shortcut is suspended. */
const SUSPEND_AFTER_MS = 400;
/** Longer than the pause between two retries of an attempt. */
const DISPUTE_LASTS_MS = 1_000;
const REPEAT_MS = 50;
const PING_MS = 500;

export class Shortcut {
  /** The regulator's epoch to which `number`, `wanted` and `isConfirmed` belong. */
  lease: Epoch = 0;
  /** Counts this lease's changes of `wanted`. */
  number = 0;
  wanted: "unknown" | "used" | "suspended" = "unknown";
  isConfirmed = false;
  /** Settlements up to this slot may have relied on a suspension, so the regulator must know what they aborted. */
  confirmedAsOf: Slot = 0;
  changedAt = 0;
  sentAt = Number.NEGATIVE_INFINITY;
  pingedAt = Number.NEGATIVE_INFINITY;
  disputedUntil = Number.NEGATIVE_INFINITY;
  /** When a reply first waited for each member that has not been heard since. */
  readonly silentSince = new Map<ServerName, number>();
  /** The batches that it has released and that are not verified yet, each with one of its object clusters. */
  readonly released = new Map<Digest, ObjectClusterNumber>();

  /** Whatever a settlement of these clusters does not keep was verified before it. */
  settled(clusters: readonly ClusterRange[], survivors: readonly { readonly digest: Digest }[]): void {
    const kept = new Set(survivors.map(({ digest }) => digest));
    for (const [digest, cluster] of this.released)
      if (inRanges(clusters, cluster) && !kept.has(digest)) this.released.delete(digest);
  }
}

interface ShortcutContext extends LeasesContext {
  readonly lifecycle: {
    readonly shortcut: Shortcut;
    readonly survivors: { readonly isDisputed: boolean; readonly isEmpty: boolean };
  };
}

export const mayUseShortcut = ({ epoch, leases, lifecycle: { shortcut } }: ShortcutContext): boolean =>
  shortcut.wanted === "used" &&
  shortcut.isConfirmed &&
  shortcut.lease === epoch &&
  leases.link.through >= shortcut.confirmedAsOf &&
  shortcut.released.size < LIMITS.unlabelledChangesMax;

export const isShortcutSuspended = ({ lifecycle: { shortcut } }: ShortcutContext): boolean =>
  shortcut.wanted === "suspended" && shortcut.isConfirmed;

export function noteSilent({ lifecycle: { shortcut }, step }: ShortcutContext, member: ServerName): void {
  if (!shortcut.silentSince.has(member)) shortcut.silentSince.set(member, step.now);
}

/** Call while an attempt lacks verdicts. If testers disagree, the deciding one may be faulty and never give its own. */
export function noteDispute({ lifecycle: { shortcut }, step: { now } }: ShortcutContext, attempt: Attempt): void {
  const isObjected = [...attempt.votes.values()].some(
    ({ durable, verdict, isDoubted }) => durable && (verdict ? verdict.kind !== "pass" : isDoubted),
  );
  if (isObjected && now - attempt.startedAt >= SUSPEND_AFTER_MS) shortcut.disputedUntil = now + DISPUTE_LASTS_MS;
}

function want({ lifecycle: { shortcut }, step }: ShortcutContext, wanted: Shortcut["wanted"], number: number): void {
  Object.assign(shortcut, {
    wanted,
    number,
    isConfirmed: false,
    changedAt: step.now,
    sentAt: Number.NEGATIVE_INFINITY,
  });
}

/** Part of the periodic maintenance. */
export function reviewShortcut(regulator: ShortcutContext): void {
  if (!isPrimary(regulator)) return;
  const { shortcut } = regulator.lifecycle;
  const { now } = regulator.step;
  const { isDisputed, isEmpty } = regulator.lifecycle.survivors;
  if (shortcut.lease !== regulator.epoch) want(regulator, "unknown", 0);
  shortcut.lease = regulator.epoch;
  // The record of a suspension may be all that allows the masters to abort a survivor.
  const mayResume = shortcut.wanted === "suspended" && isEmpty;
  if (isDisputed || now < shortcut.disputedUntil || isMemberMissing(regulator)) {
    if (shortcut.wanted !== "suspended") want(regulator, "suspended", shortcut.number + 1);
  } else if (mayResume && areAllBack(regulator)) want(regulator, "used", shortcut.number + 1);
  if (shortcut.isConfirmed || now < shortcut.sentAt + REPEAT_MS) return;
  shortcut.sentAt = now;
  const { number, wanted, released } = shortcut;
  sendToMasters(regulator, {
    kind: "claimPrimary",
    component: "traffic-regulator",
    nonce: regulator.leases.link.nonce,
    shortcut: { number, ...(wanted === "suspended" && { released: [...released.keys()] }) },
  });
}

function isMemberMissing(regulator: ShortcutContext): boolean {
  const { silentSince } = regulator.lifecycle.shortcut;
  const { domains } = regulator.leases.placement;
  const { now } = regulator.step;
  for (const [member, since] of silentSince)
    if (isHeardWithin(regulator, member, now - since) || !domains.some(({ members }) => members.includes(member)))
      silentSince.delete(member);
  return (
    [...silentSince.values()].some((since) => now - since >= SUSPEND_AFTER_MS) ||
    domains.some(({ epoch, settled, since }) => epoch > 0 && !settled && now - since >= SUSPEND_AFTER_MS)
  );
}

/** Also probes the members that have not been heard since the suspension, because an idle cluster contacts none. */
function areAllBack(regulator: ShortcutContext): boolean {
  const { shortcut } = regulator.lifecycle;
  const { domains } = regulator.leases.placement;
  const { now } = regulator.step;
  const members = new Set(domains.flatMap((domain) => domain.members));
  const missing = [...members].filter((member) => !isHeardWithin(regulator, member, now - shortcut.changedAt));
  if (missing.length > 0 && now >= shortcut.pingedAt + PING_MS) {
    shortcut.pingedAt = now;
    for (const member of missing) ping(regulator, member);
  }
  const areSettled = domains.every(({ settled, epoch }) => settled && epoch > regulator.epoch);
  return missing.length === 0 && shortcut.silentSince.size === 0 && areSettled;
}

export function onShortcutIs(regulator: ShortcutContext, { epoch, shortcut: recorded }: PrimaryIsMessage): void {
  const { shortcut } = regulator.lifecycle;
  if (!recorded || epoch !== shortcut.lease || recorded.number !== shortcut.number) return;
  if (shortcut.wanted === "unknown") want(regulator, recorded.isSuspended ? "suspended" : "used", 0);
  if (!shortcut.isConfirmed) shortcut.confirmedAsOf = recorded.slot;
  shortcut.isConfirmed ||= recorded.isSuspended === (shortcut.wanted === "suspended");
}
