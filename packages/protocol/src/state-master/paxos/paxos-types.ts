/**
 * The durable records, effects and interface of the consensus machine. The machine does not interpret the commands that
 * it orders; the state master above it does.
 */
import type { Ballot, MasterMembership, PaxosEntry, PaxosMessage, ServerName, Slot } from "@redoubt/shared";
import type { Instant, Random, RecordNumber } from "../../core.ts";

/**
 * Acceptor state. All but `decidedThrough` are synced before any dependent message is sent. A `truncated` record
 * repeats the promise, identity and membership, so that earlier records may be deleted.
 */
export type PaxosRecord<Command> =
  /** First record of a journal: who this acceptor is. Journals of the first version have none. */
  | {
      readonly kind: "identity";
      readonly identity: string;
      /** The first membership, whatever the settings say later. */
      readonly members: readonly ServerName[];
    }
  | { readonly kind: "promised"; readonly ballot: Ballot }
  | { readonly kind: "accepted"; readonly entry: PaxosEntry<Command> }
  | { readonly kind: "decidedThrough"; readonly slot: Slot }
  | ({ readonly kind: "truncated"; readonly identity: string; readonly promised: Ballot } & SlotState)
  | { readonly kind: "snapshotPart"; readonly part: number; readonly bytes: Uint8Array }
  /** The preceding parts are the state after slot `through`. */
  | ({ readonly kind: "installed"; readonly parts: number } & SlotState);

/** A slot and the voters as of that slot. */
export interface SlotState {
  readonly through: Slot;
  readonly masters: MasterMembership;
  readonly mastersSlot: Slot;
}

export type PaxosEffect<Command> =
  | { readonly kind: "append"; readonly record: PaxosRecord<Command>; readonly durability: "synced" | "written" }
  | { readonly kind: "send"; readonly to: ServerName; readonly message: PaxosMessage }
  /** Records below this one are not needed by this acceptor any more. */
  | { readonly kind: "cut"; readonly before: RecordNumber };

export interface PaxosConfiguration<Command> {
  readonly self: ServerName;
  /** The first membership, in the order configured on every master. The order assigns the voter IDs used in ballots. */
  readonly members: readonly ServerName[];
  /** Identity for an empty journal. If absent, none is recorded and the first identity is used. */
  readonly identity?: string;
  readonly random: Random;
  /** Rough encoded size of a command in bytes; bounds batches and messages. */
  readonly sizeOf: (command: Command) => number;
  /** Snapshots the applied state, for a master that cannot catch up entry by entry. Undefined until it is ready. */
  readonly snapshot?: () => ServedSnapshot | undefined;
  /** Gets each part of a peer's snapshot, also on replay. Returns true if it has stored the part outside memory. */
  readonly absorb?: (received: ReceivedSnapshot, bytes: Uint8Array) => boolean;
  /** Tests use smaller windows to reach the limits quickly. */
  readonly window?: PaxosWindow;
}

export interface PaxosWindow {
  /** Decided entries kept for a peer that missed some. */
  readonly keptSlotsMax: number;
  /** Journals are truncated this many slots at a time. */
  readonly truncateSlots: number;
  /** Truncation points fall on multiples of this many records. */
  readonly markRecords: number;
}

/** The machine as plain data. A restart needs this, the applied state of the same slot, and the later records. */
export interface PaxosCheckpoint<Command> {
  readonly identity: string;
  readonly records: RecordNumber;
  readonly marks: readonly CutMark[];
  readonly promised: Ballot;
  readonly decidedThrough: Slot;
  readonly forgottenThrough: Slot;
  readonly truncatedThrough: Slot;
  readonly taken: Slot;
  readonly masters: MasterMembership;
  readonly mastersSlot: Slot;
  readonly entries: readonly PaxosEntry<Command>[];
}

/** Records below `record` concern slots up to `highest` only. */
export interface CutMark {
  readonly record: RecordNumber;
  readonly highest: Slot;
}

export interface SnapshotParts {
  readonly length: number;
  /** Undefined if the part cannot be read. */
  at(index: number): Uint8Array | undefined;
  close?(): void;
}

export interface ServedSnapshot {
  readonly state: SlotState;
  readonly parts: SnapshotParts;
}

export interface ReceivedSnapshot {
  /** Above 0, and unique within this journal. */
  readonly transfer: number;
  /** Those that were not absorbed. */
  readonly parts: readonly Uint8Array[];
}

export interface InstalledSnapshot extends ReceivedSnapshot {
  readonly through: Slot;
}

/**
 * One master's part in Multi-Paxos. Every method returns its effects in order; the driver lets no send leave before the
 * appends in front of it are durable.
 */
export interface Paxos<Command> {
  /** Restores an earlier result of `checkpoint`. Optional; call before `replay` and `start`. */
  restore(checkpoint: PaxosCheckpoint<Command>): void;
  /** Records that follow the checkpoint (or begin a journal whose beginning was cut), in order; `first` is the first one's number. */
  replay(records: readonly PaxosRecord<Command>[], first: RecordNumber): void;
  start(durable: readonly PaxosRecord<Command>[], instant: Instant): PaxosEffect<Command>[];
  receive(from: ServerName, message: PaxosMessage, instant: Instant): PaxosEffect<Command>[];
  tick(instant: Instant): PaxosEffect<Command>[];
  /** Queues commands for the next slots. They are dropped if this master is not the leader; requesters retry. */
  propose(commands: readonly Command[], instant: Instant): PaxosEffect<Command>[];
  /** On the leader: moves towards these voters, one server at a time. Ignored elsewhere. */
  changeMasters(servers: readonly ServerName[], instant: Instant): PaxosEffect<Command>[];
  /** Names the masters that exist now, voters or not. An empty journal knows only the initial ones, which may all have left. */
  meet(servers: readonly ServerName[]): void;
  /** A leader asks the most advanced peer to take over. */
  handOver(instant: Instant): PaxosEffect<Command>[];
  /** The connection from another master has closed. If it was the leader, its idle heartbeats are not waited for. */
  lostContact(server: ServerName, instant: Instant): void;
  /** Asks the others whether this ballot still leads; the number is confirmed once {@link confirmed} reaches it. */
  confirm(instant: Instant): { readonly number: number; readonly effects: PaxosEffect<Command>[] };
  /**
   * Everything up to this slot is in this master's database too. Until it is called, the journal alone counts.
   * @param isCopying the rows that follow must come from a peer's database
   */
  databaseApplied(slot: Slot, isCopying: boolean): void;
  /** A snapshot received from a peer, which replaces the applied state. Call before `takeDecided`. */
  takeInstalled(): InstalledSnapshot | undefined;
  /** The next decided entries, in slot order without holes. */
  takeDecided(slotsMax?: number): PaxosEntry<Command>[];
  /** True if `takeDecided` would return entries. The members may then be newer than the applied state. */
  readonly hasUntaken: boolean;
  /** A checkpoint as of the last entry taken. */
  checkpoint(): PaxosCheckpoint<Command>;
  /** True from the moment everything that could have been decided under earlier leaders is decided here. */
  readonly isLeader: boolean;
  /** Why it stood for the election that it won last. */
  readonly leadingBecause: string;
  /** True for a leader that has been idle for a while. */
  readonly isResting: boolean;
  /** Changes whenever this master starts to lead. */
  readonly term: number;
  readonly confirmed: number;
  /** The leader this master believes in; undefined during elections. */
  readonly leader: ServerName | undefined;
  readonly decidedThrough: Slot;
  readonly truncatedThrough: Slot;
  /** A majority's databases have the slots up to this one, as the leader last reported. */
  readonly appliedByMajority: Slot;
  /** At least one database has the slots up to this one. Only the leader knows of the others. */
  readonly appliedByAny: Slot;
  readonly masters: MasterMembership;
  readonly identity: string;
  /** Whether its votes count as far as it knows: it is a member under this identity, and has the state. */
  readonly isVoter: boolean;
  /** Size of the last snapshot received from a peer; 0 if there was none. */
  readonly snapshotBytes: number;
  /** Progress of the current snapshot transfer: parts received and total parts. */
  readonly snapshotProgress: { readonly done: number; readonly parts: number } | undefined;
  /** Commands queued or in flight. */
  readonly backlog: number;
  /** On the leader: decided slots that no majority has applied to their databases yet. */
  readonly lag: number;
  readonly wakeAt: number;
}
