/**
 * The acceptor's durable state: the highest promised ballot, the accepted entry per slot, the decided prefix, and the
 * voters at that point. Its central invariant is that the entry of a decided slot is the decided one and is never
 * replaced.
 *
 * A decided entry learned from a peer is stored as if it had been accepted here. That is safe because its ballot is at
 * least the one in which it was chosen, and every later ballot proposes the same value.
 *
 * An entry is final if it is known to be the decided one. Final entries beyond a gap are marked in memory only, and
 * become part of the decided prefix when the gap closes. A master that waits for a snapshot collects them, because its
 * peers will have dropped them by the time that it arrives.
 *
 * Memory holds the undecided entries and a bounded window of decided ones; a peer that needs older ones gets a snapshot
 * (`snapshots.ts`). This file knows nothing about messages or who owns a ballot.
 */
import { assert, type Ballot, type MasterMembership, type PaxosEntry, type Slot } from "@redoubt/shared";
import { areBallotsEqual, NO_BALLOT } from "./ballot.ts";
import type { SlotState } from "./paxos-types.ts";
import { SlotRanges } from "./slot-ranges.ts";
import { PAXOS_LIMITS } from "./timing.ts";

/** A run of entries that fits one message; `through` is set when there are more. */
export interface EntryChunk<Command> {
  readonly entries: PaxosEntry<Command>[];
  readonly through: Slot | undefined;
}

export class AcceptorLog<Command> {
  promised: Ballot = NO_BALLOT;
  /** Every slot up to this one is known as decided. */
  decidedThrough: Slot = 0;
  /** {@link decidedThrough} as last written to the journal. */
  durableThrough: Slot = 0;
  /** Slots up to this one may be cut from the journal: a majority has applied them durably. */
  truncatedThrough: Slot = 0;
  /** The voters as of {@link decidedThrough}. */
  masters: MasterMembership;
  mastersSlot: Slot = 0;
  /** The highest slot that a leader has reported as decided. */
  announcedThrough: Slot = 0;
  /** The slots after {@link decidedThrough} whose entries are final. */
  readonly #finalAhead = new SlotRanges();
  readonly #entries = new Map<Slot, PaxosEntry<Command>>();
  readonly #sizeOf: (command: Command) => number;
  readonly #keptSlotsMax: number;
  #highest: Slot = 0;
  #taken: Slot = 0;
  #forgotten: Slot = 0;
  #bytes = 0;

  constructor(masters: MasterMembership, sizeOf: (command: Command) => number, keptSlotsMax: number) {
    this.masters = masters;
    this.#keptSlotsMax = keptSlotsMax;
    this.#sizeOf = sizeOf;
  }

  /** The last decided slot handed to the state machine. */
  get taken(): Slot {
    return this.#taken;
  }

  /** Slots up to this one are decided and no longer in memory. */
  get forgottenThrough(): Slot {
    return this.#forgotten;
  }

  /** True if the state produced by the dropped slots is lost, so that only a snapshot can restore it. */
  get isHollow(): boolean {
    return this.#taken < this.#forgotten;
  }

  /** The entries that would be left if applied ones were forgotten until the rest fits in `bytesMax`. */
  newest(bytesMax: number): { readonly forgottenThrough: Slot; readonly entries: PaxosEntry<Command>[] } {
    let forgottenThrough = this.#forgotten;
    for (let bytes = this.#bytes; bytes > bytesMax && forgottenThrough < this.#taken;) {
      const entry = this.#entries.get(++forgottenThrough);
      if (entry) bytes -= this.bytesOf(entry);
    }
    return { forgottenThrough, entries: [...this.#entries.values()].filter(({ slot }) => slot > forgottenThrough) };
  }

  /** Loads all state except the promised ballot. Call before anything else. */
  load(state: {
    readonly decidedThrough: Slot;
    readonly forgottenThrough: Slot;
    readonly truncatedThrough: Slot;
    readonly taken: Slot;
    readonly masters: MasterMembership;
    readonly mastersSlot: Slot;
    readonly entries: readonly PaxosEntry<Command>[];
  }): void {
    for (const entry of state.entries) this.#put(entry);
    this.decidedThrough = state.decidedThrough;
    this.durableThrough = state.decidedThrough;
    this.truncatedThrough = state.truncatedThrough;
    this.masters = state.masters;
    this.mastersSlot = state.mastersSlot;
    this.#taken = state.taken;
    this.#forgotten = state.forgottenThrough;
  }

  store(entry: PaxosEntry<Command>): void {
    assert(entry.slot > this.decidedThrough, `I8: slot ${entry.slot} is decided and cannot be replaced`);
    // Only a leader replaces a final entry, when it proposes the slot again.
    if (this.#finalAhead.has(entry.slot)) this.#finalAhead.clear();
    this.#put(entry);
  }

  #put(entry: PaxosEntry<Command>): void {
    this.#remove(entry.slot);
    this.#entries.set(entry.slot, entry);
    this.#bytes += this.bytesOf(entry);
    this.#highest = Math.max(this.#highest, entry.slot);
  }

  #remove(slot: Slot): void {
    const entry = this.#entries.get(slot);
    if (!entry) return;
    this.#bytes -= this.bytesOf(entry);
    this.#entries.delete(slot);
  }

  get(slot: Slot): PaxosEntry<Command> | undefined {
    return this.#entries.get(slot);
  }

  /** Highest slot with an accepted entry, at least {@link decidedThrough}. */
  get highest(): Slot {
    return Math.max(this.#highest, this.decidedThrough);
  }

  /** Marks the next slot as decided, with the entry held for it. */
  markDecided(): void {
    const entry = this.#entries.get(this.decidedThrough + 1);
    assert(entry, `slot ${this.decidedThrough + 1} has no entry to decide`);
    this.decidedThrough += 1;
    this.#finalAhead.deleteThrough(this.decidedThrough);
    if (!entry.masters) return;
    this.masters = entry.masters;
    this.mastersSlot = entry.slot;
  }

  isFinal(slot: Slot): boolean {
    return slot <= this.decidedThrough || this.#finalAhead.has(slot);
  }

  /** The entry held for this slot is the decided one. */
  markFinal(slot: Slot): void {
    if (slot > this.decidedThrough + 1) this.#finalAhead.add(slot);
    else this.markDecided();
    this.extendDecided();
  }

  /** Extends the decided prefix by the final entries that follow it. */
  extendDecided(): void {
    while (this.#finalAhead.has(this.decidedThrough + 1)) this.markDecided();
  }

  /** A leader proposes one value per slot, so an entry accepted from it in a slot that it reports as decided is final. */
  learn(ballot: Ballot, decidedThrough: Slot): void {
    const becomesFinal = (slot: Slot): boolean => {
      const entry = slot <= decidedThrough && !this.isFinal(slot) ? this.#entries.get(slot) : undefined;
      return entry !== undefined && areBallotsEqual(entry.ballot, ballot);
    };
    this.announcedThrough = Math.max(this.announcedThrough, decidedThrough);
    this.extendDecided();
    while (becomesFinal(this.decidedThrough + 1)) this.markFinal(this.decidedThrough + 1);
    for (let slot = decidedThrough; becomesFinal(slot); slot--) this.markFinal(slot);
  }

  /** Where the newest run of slots begins that are decided, but not final here. Only slots after `after` count. */
  newestGap(after: Slot): Slot | undefined {
    return this.#finalAhead.lastGap(Math.max(after, this.decidedThrough) + 1, this.announcedThrough);
  }

  /** A slot known as decided from the journal; stops where entries are missing because their records were cut. */
  markDecidedThrough(slot: Slot): void {
    while (this.decidedThrough < slot && this.#entries.has(this.decidedThrough + 1)) this.markDecided();
  }

  /** Entries from a slot on, as many as fit one message, at most through `last`. */
  chunk(from: Slot, last: Slot): EntryChunk<Command> {
    const entries: PaxosEntry<Command>[] = [];
    let bytes = 0;
    for (let slot = from; slot <= last; slot++) {
      const entry = this.#entries.get(slot);
      if (!entry) continue;
      bytes += this.bytesOf(entry);
      if (bytes > PAXOS_LIMITS.messageBytesMax && entries.length > 0) return { entries, through: slot - 1 };
      entries.push(entry);
    }
    return { entries, through: undefined };
  }

  bytesOf(entry: PaxosEntry<Command>): number {
    return entry.commands.reduce((bytes, command) => bytes + this.#sizeOf(command), 32);
  }

  /** Decided entries not taken yet, in slot order without holes; none while an earlier part is missing. */
  take(slotsMax: number): PaxosEntry<Command>[] {
    const entries: PaxosEntry<Command>[] = [];
    if (this.isHollow) return entries;
    while (this.#taken < this.decidedThrough && entries.length < slotsMax) {
      const entry = this.#entries.get(this.#taken + 1);
      assert(entry, `decided slot ${this.#taken + 1} is missing from the journal`);
      entries.push(entry);
      this.#taken += 1;
    }
    this.#trim();
    return entries;
  }

  /** Frees entries that every master has stored durably, which are unlikely to be requested again. */
  forget(through: Slot): void {
    this.#forgetThrough(Math.min(through, this.#taken, this.durableThrough));
  }

  #forgetThrough(slot: Slot): void {
    while (this.#forgotten < slot) {
      this.#forgotten += 1;
      this.#remove(this.#forgotten);
    }
  }

  /** Keeps memory bounded however long a master is down. */
  #trim(): void {
    const { keptBytesMax } = PAXOS_LIMITS;
    while (
      this.#forgotten < this.#taken &&
      (this.#taken - this.#forgotten > this.#keptSlotsMax || this.#bytes > keptBytesMax)
    ) {
      this.#forgetThrough(this.#forgotten + 1);
    }
  }

  /** Replays a truncation: records through this slot are gone or no longer needed. */
  truncated(state: SlotState): void {
    this.markDecidedThrough(state.through);
    this.skip(state);
  }

  /** Replays the loss of the state through a slot. Entries that are held for those slots may be undecided ones. */
  skip(state: SlotState): void {
    this.truncatedThrough = Math.max(this.truncatedThrough, state.through);
    if (this.decidedThrough < state.through) this.#jump(state);
  }

  /** Replaces the applied state with that after `through`. Later entries stay. */
  install(state: SlotState): void {
    this.#jump(state);
    this.#taken = state.through;
    this.durableThrough = this.decidedThrough;
  }

  /** Marks everything through a slot as decided and dropped. Later entries may already be known as decided. */
  #jump({ through, masters, mastersSlot }: SlotState): void {
    this.#forgetThrough(through);
    this.#finalAhead.deleteThrough(through);
    if (this.decidedThrough < through) {
      this.decidedThrough = through;
      this.masters = masters;
      this.mastersSlot = mastersSlot;
    }
    this.durableThrough = Math.max(this.durableThrough, through);
  }
}
