/**
 * Compares the C2 checksums that replicas recompute from disk with those of the newest verified versions
 * (docs/internals/protocol.md §10). A mismatch is sent to the replica, which repairs it. A pass in which every object matches
 * admits a replica that is not yet a member.
 *
 * A replica may lag, or be ahead just after an election, and objects change during a pass, so a few recent versions are
 * kept besides the newest. Any other version is inconclusive, and the pass does not count. Memory is bounded to one
 * pass per sender and {@link RECENT_MAX} versions.
 */
import { type ChecksumsMessage, type Digest, type ServerName, type Slot, ZERO_DIGEST } from "@redoubt/shared";
import type { MasterContext } from "../context.ts";
import type { VersionRow } from "../types.ts";
import { RecentChecksums } from "./recent-checksums.ts";

/** Versions remembered after newer ones were verified. */
const RECENT_MAX = 65_536;
/** Slots whose summary is remembered. A replica that is admitted lags by far fewer. */
export const SUMMARIES_MAX = 16_384;
export const CHECKSUM_ENTRIES_MAX = 512;

/** The state after a slot. */
interface Summary {
  readonly slot: Slot;
  readonly objects: number;
  readonly checksum: Digest;
}

interface Pass {
  readonly identity: string;
  readonly pass: number;
  readonly since: Slot;
  compared: number;
  /** Entries that differ from the masters' or could not be compared. */
  unequal: number;
}

/** A pass in which nothing was wrong. */
export interface CompletedPass {
  readonly identity: string;
  readonly appliedThrough: Slot;
}

export class ChecksumAudit {
  readonly #context: MasterContext;
  readonly #passes = new Map<ServerName, Pass>();
  #recent = new RecentChecksums(RECENT_MAX);
  /** One for each recent slot that verified a version, ascending. */
  #summaries: Summary[] = [{ slot: 0, objects: 0, checksum: ZERO_DIGEST }];

  constructor(context: MasterContext) {
    this.#context = context;
  }

  /** After a slot was applied, on every master. */
  applied(slot: Slot, versions: readonly VersionRow[]): void {
    for (const { object, number, c2 } of versions) {
      const row = this.#context.state.heads.rowOf(object);
      if (row !== undefined) this.#recent.add(row, number, c2);
    }
    if (versions.length > 0) this.#summarize(slot);
  }

  #summarize(slot: Slot): void {
    const { size, checksum } = this.#context.state.heads;
    this.#summaries.push({ slot, objects: size, checksum });
    if (this.#summaries.length > SUMMARIES_MAX) this.#summaries.splice(0, SUMMARIES_MAX / 4);
  }

  /** Called when a checkpoint or snapshot has replaced the state with that after this slot. */
  restored(slot: Slot): void {
    this.#passes.clear();
    this.#recent = new RecentChecksums(RECENT_MAX);
    this.#summaries = [];
    this.#summarize(slot);
  }

  clear(): void {
    this.#passes.clear();
  }

  /** On the primary. Returns the pass when this message ends it and everything was equal. */
  take(from: ServerName, message: ChecksumsMessage): CompletedPass | undefined {
    const { identity, pass, end } = message;
    if (end?.checksum === undefined) return this.#takeEntries(from, message);
    const { appliedThrough } = end;
    const expected = this.#summaryAt(appliedThrough);
    if (!expected) return undefined;
    if (expected.checksum === end.checksum && expected.objects === end.objects) return { identity, appliedThrough };
    this.#context.send("state-replica", from, { kind: "checksumsDiffer", pass, entries: [] });
    this.#report(
      from,
      `its checksums differ at slot ${appliedThrough} (${end.objects} of ${expected.objects} objects)`,
    );
    return undefined;
  }

  #takeEntries(from: ServerName, message: ChecksumsMessage): CompletedPass | undefined {
    const entries = message.entries.slice(0, CHECKSUM_ENTRIES_MAX);
    const pass = this.#passOf(from, message);
    const differing: { object: string; number: number; c2: Digest }[] = [];
    for (const { object, number, c2 } of entries) {
      const expected = this.#expected(object, number);
      pass.compared += 1;
      if (expected === c2) continue;
      pass.unequal += 1;
      if (expected !== undefined) differing.push({ object, number, c2: expected });
    }
    const [first] = differing;
    if (first) {
      this.#context.send("state-replica", from, { kind: "checksumsDiffer", pass: message.pass, entries: differing });
      this.#report(from, `${differing.length} of its checksums differ, the first that of ${first.object}`);
    }
    const { end } = message;
    if (!end) return undefined;
    this.#passes.delete(from);
    const objects = this.#summaryAt(pass.since)?.objects;
    const isWhole = pass.unequal === 0 && pass.compared === end.objects && objects !== undefined;
    return isWhole && end.objects >= objects
      ? { identity: pass.identity, appliedThrough: end.appliedThrough }
      : undefined;
  }

  /** Reports a corrupt copy, whatever its cause. Like other misbehaviour, it reaches users through the regulator. */
  #report(member: ServerName, reason: string): void {
    const regulator = this.#context.state.leases.get("traffic-regulator")?.server;
    const act = "corrupt-copy";
    if (regulator !== undefined)
      this.#context.send("traffic-regulator", regulator, { kind: "memberMisbehaved", member, epoch: 0, reason, act });
  }

  #passOf(from: ServerName, { identity, pass, since }: ChecksumsMessage): Pass {
    const known = this.#passes.get(from);
    if (known?.pass === pass && known.identity === identity) return known;
    const begun = { identity, pass, since, compared: 0, unequal: 0 };
    this.#passes.set(from, begun);
    return begun;
  }

  /** Undefined: too long ago, or not verified here. */
  #expected(object: string, number: number): Digest | undefined {
    const { heads } = this.#context.state;
    const [head, row] = [heads.get(object), heads.rowOf(object)];
    if (head?.number === number) return head.c2;
    return row === undefined ? undefined : this.#recent.get(row, number);
  }

  /** Undefined if the slot is forgotten or not applied yet. */
  #summaryAt(slot: Slot): Summary | undefined {
    return slot > this.#context.applied ? undefined : this.#summaries.findLast((summary) => summary.slot <= slot);
  }
}
