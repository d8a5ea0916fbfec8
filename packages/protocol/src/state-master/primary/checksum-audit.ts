/**
 * Compares the C2 checksums that replicas recompute from disk with those of the newest verified versions
 * (docs/internals/protocol.md §10). A mismatch is sent to the replica, which repairs it. A pass in which every object matches
 * admits a replica that is not yet a member.
 *
 * A replica may lag, or be ahead just after an election, and objects change during a pass, so a few recent versions are
 * kept besides the newest. Any other version is inconclusive, and the pass does not count. Memory is bounded to one
 * pass per sender and {@link RECENT_MAX} versions.
 */
import type { ChecksumsMessage, Digest, ServerName, Slot } from "@redoubt/shared";
import type { MasterContext } from "../context.ts";
import type { VersionRow } from "../types.ts";
import { RecentChecksums } from "./recent-checksums.ts";

/** Versions remembered after newer ones were verified. */
const RECENT_MAX = 65_536;
/** Slots whose number of objects is remembered. */
const COUNTS_MAX = 65_536;
export const CHECKSUM_ENTRIES_MAX = 512;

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
  /** Number of objects after each slot that made new ones, ascending. */
  #counts: { readonly slot: Slot; readonly objects: number }[] = [];
  /** Object counts before this slot are unknown, because the state began with a checkpoint or snapshot. */
  #knownFrom: Slot = 0;

  constructor(context: MasterContext) {
    this.#context = context;
  }

  /** After a slot was applied, on every master. */
  applied(slot: Slot, versions: readonly VersionRow[]): void {
    for (const { object, number, c2 } of versions) {
      const row = this.#context.state.heads.rowOf(object);
      if (row !== undefined) this.#recent.add(row, number, c2);
    }
    if (!versions.some(({ number }) => number === 1)) return;
    this.#counts.push({ slot, objects: this.#context.state.heads.size });
    if (this.#counts.length > COUNTS_MAX) this.#counts.shift();
  }

  /** Called when a checkpoint or snapshot has replaced the state with that after this slot. */
  restored(slot: Slot): void {
    this.#passes.clear();
    this.#recent = new RecentChecksums(RECENT_MAX);
    this.#counts = [{ slot, objects: this.#context.state.heads.size }];
    this.#knownFrom = slot;
  }

  clear(): void {
    this.#passes.clear();
  }

  /** On the primary. Returns the pass when this message ends it and everything was equal. */
  take(from: ServerName, message: ChecksumsMessage): CompletedPass | undefined {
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
    const objects = this.#objectsAt(pass.since);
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

  /** How many objects there were after this slot; undefined when that is forgotten. */
  #objectsAt(slot: Slot): number | undefined {
    if (slot > this.#context.applied || slot < this.#knownFrom) return undefined;
    const isForgotten = this.#counts.length === COUNTS_MAX && slot < (this.#counts[0]?.slot ?? 0);
    if (isForgotten) return undefined;
    return this.#counts.findLast((count) => count.slot <= slot)?.objects ?? 0;
  }
}
