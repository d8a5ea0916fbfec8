/**
 * The regulator's connection to the state masters: it follows the decision stream in order and claims the role of
 * primary regulator (docs/internals/protocol.md §2, §7). It tracks positions and times, and does not interpret decisions.
 */
import type { Epoch, PauseRecord, ServerName, Slot, SlotDecisions, StreamMessage } from "@redoubt/shared";
import { STREAM_SILENCE_MS, silenceAfter } from "../../stream-silence.ts";

const CLAIM_REPEAT_MS = 300;
/** For this long after a failover, servers may report on the former regulator's work, which the log copy may lack. */
const FORMER_ORDERS_MS = 30_000;
/** Minimum interval between requests to fill a gap in the stream. */
const HOLE_REPEAT_MS = 50;

export class MastersLink {
  masters: readonly ServerName[];
  /** Distinguishes this process's grant of primacy from those of its predecessors. */
  nonce: string;
  /** Epoch of another regulator's lease that the claim is to end. */
  replaces: Epoch | undefined;
  /** The journal was not empty at start, and a power cut may have lost its last records. */
  hasLedBefore = false;
  /** The last applied slot. */
  through: Slot = 0;
  /** What the masters have recorded, and what the next claims ask them to. */
  recorded: PauseRecord | undefined;
  proposed: PauseRecord | undefined;
  #primary: ServerName | undefined;
  #heardAt = Number.NEGATIVE_INFINITY;
  /** Resubscribe to the stream after this much silence. */
  #silenceMs = STREAM_SILENCE_MS;
  #askedAt = Number.NEGATIVE_INFINITY;
  #claimedAt = Number.NEGATIVE_INFINITY;
  claimed = false;
  #leadsSince = Number.NEGATIVE_INFINITY;

  constructor(masters: readonly ServerName[], nonce: string) {
    this.masters = masters;
    this.nonce = nonce;
  }

  /** Returns the decisions to apply, in order. `hole` is set if earlier ones are missing. */
  receive(message: StreamMessage, now: number): { readonly slots: readonly SlotDecisions[]; readonly hole: boolean } {
    this.#heardAt = now;
    this.#silenceMs = silenceAfter(message);
    if (this.masters.includes(message.primary)) this.#primary = message.primary;
    if (message.through >= this.through) this.recorded = message.pause;
    if (message.through <= this.through) return { slots: [], hole: false };
    if (message.after > this.through) return { slots: [], hole: true };
    const slots = message.slots.filter(({ slot }) => slot > this.through && slot <= message.through);
    this.through = message.through;
    return { slots, hole: false };
  }

  granted(now: number): void {
    this.claimed = true;
    this.#leadsSince = now;
  }

  /** True while unknown work may stem from the previous primary, or from this regulator before a power cut. */
  mayBeOfFormer(now: number): boolean {
    if (this.replaces === undefined && !this.hasLedBefore) return false;
    return !this.claimed || now - this.#leadsSince < FORMER_ORDERS_MS;
  }

  /** The grant was lost to an old claim: claim again under another nonce. */
  claimAgain(nonce: string): void {
    this.nonce = nonce;
    this.claimed = false;
  }

  /** The next claim ends the lease of this epoch. */
  replace(epoch: Epoch): void {
    this.replaces = epoch;
    this.#claimedAt = Number.NEGATIVE_INFINITY;
  }

  propose({ version, pausedFor, application }: PauseRecord): void {
    this.proposed = { version, ...(pausedFor !== undefined && { pausedFor }), ...(application && { application }) };
    this.#claimedAt = Number.NEGATIVE_INFINITY;
  }

  isHeard(now: number, withinMs: number): boolean {
    return now - this.#heardAt <= withinMs;
  }

  /** The primary master, or all masters while it is silent or unknown. */
  addressees(now: number): readonly ServerName[] {
    return this.#primary !== undefined && this.isHeard(now, 2 * this.#silenceMs) ? [this.#primary] : this.masters;
  }

  mayFollowForHole(now: number): boolean {
    if (now - this.#askedAt < HOLE_REPEAT_MS) return false;
    this.#askedAt = now;
    return true;
  }

  /** True when it is time to ask for the stream (again). */
  followDue(now: number): boolean {
    if (now < Math.max(this.#heardAt, this.#askedAt) + this.#silenceMs) return false;
    this.#askedAt = now;
    return true;
  }

  /** True when it is time to claim primacy (again). */
  claimDue(now: number): boolean {
    if ((this.claimed && !this.proposed) || now < this.#claimedAt + CLAIM_REPEAT_MS) return false;
    this.#claimedAt = now;
    return true;
  }
}
