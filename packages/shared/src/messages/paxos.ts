/** Messages of the masters among themselves: Multi-Paxos with a stable leader (docs/internals/protocol.md §3, §8, ADR 0011). */
import type { ServerName, Slot } from "../ids.ts";

/** Ballots are ordered by round, then by the proposing master's voter ID. */
export interface Ballot {
  readonly round: number;
  readonly master: number;
}

/**
 * A voting master. `identity` identifies its journal: a server that lost its journal has a new identity and counts as a
 * different master. A voter ID (`seat`) is never reused, so two journals never propose under one ballot.
 */
export interface MasterVoter {
  readonly server: ServerName;
  readonly identity: string;
  readonly seat: number;
}

/** The voters. Applies to the slots after the one that decided it; the first membership comes from the settings. */
export interface MasterMembership {
  readonly seats: readonly MasterVoter[];
  readonly nextSeat: number;
}

/** Identity of a journal created when the cluster first started. */
export const FIRST_IDENTITY = "first";

/** Sent instead of an identity by a master that is not voting at present. */
export const NO_VOTE = "";

/** Value of a slot: commands as the state master's command type, opaque to Paxos. An empty list fills a gap. */
export interface PaxosEntry<Command = unknown> {
  readonly slot: Slot;
  readonly ballot: Ballot;
  readonly commands: readonly Command[];
  /** Milliseconds since 1970 by the leader's clock. For display only. */
  readonly at: number;
  /** A new membership. The entry is a barrier: no later slot is proposed until it is decided. */
  readonly masters?: MasterMembership;
  /** Slot of the membership it was proposed under; absent: the first. */
  readonly under?: Slot;
}

export type PaxosMessage =
  /** Pre-vote, sent before raising a ballot so that a partitioned master does not depose a working leader. */
  | {
      readonly kind: "preVote";
      readonly ballot: Ballot;
      readonly decidedThrough: Slot;
    }
  | {
      readonly kind: "preVoted";
      readonly ballot: Ballot;
      readonly granted: boolean;
      readonly promised: Ballot;
      /** Identity of the sender's journal, {@link FIRST_IDENTITY} by default. A vote counts for this identity only. */
      readonly identity?: string;
    }
  | {
      readonly kind: "prepare";
      readonly ballot: Ballot;
      readonly fromSlot: Slot;
    }
  | {
      readonly kind: "promised";
      readonly ballot: Ballot;
      readonly granted: boolean;
      readonly promised: Ballot;
      readonly accepted: readonly PaxosEntry[];
      readonly decidedThrough: Slot;
      /** Set when not everything fits into one message: `accepted` is complete up to here, ask again from the next slot. */
      readonly through?: Slot;
      readonly identity?: string;
    }
  | {
      readonly kind: "accept";
      readonly ballot: Ballot;
      readonly entries: readonly PaxosEntry[];
      readonly decidedThrough: Slot;
    }
  | {
      readonly kind: "accepted";
      readonly ballot: Ballot;
      readonly granted: boolean;
      readonly promised: Ballot;
      readonly slots: readonly Slot[];
      /** Everything up to here is durably known as decided at the sender. */
      readonly durableThrough?: Slot;
      /** Everything up to here is durable at the sender, its database included. */
      readonly appliedThrough?: Slot;
      /** Its database lacks rows that only a peer's database has. */
      readonly isCopying?: true;
      /** The heartbeat's `question`. */
      readonly answers?: number;
      readonly identity?: string;
    }
  | {
      readonly kind: "heartbeat";
      readonly ballot: Ballot;
      readonly decidedThrough: Slot;
      readonly leader: ServerName;
      /** Every master durably has everything up to here as decided: nobody will ask for it again. */
      readonly forgetThrough?: Slot;
      /** A majority has everything up to here durably, in their databases too: journals may be cut below. */
      readonly truncateThrough?: Slot;
      /** Requests confirmation that this ballot still leads. Responses echo the number. */
      readonly question?: number;
      /** The leader is idle and sends heartbeats less often. */
      readonly isResting?: boolean;
    }
  | { readonly kind: "catchUp"; readonly fromSlot: Slot }
  | { readonly kind: "decided"; readonly entries: readonly PaxosEntry[] }
  /** Sent by a master whose state is lost or ends below `fromSlot`. */
  | { readonly kind: "wantSnapshot"; readonly fromSlot: Slot }
  /** Slots through `through` are decided and compacted. Offers the resulting state instead. */
  | {
      readonly kind: "snapshotOffer";
      readonly through: Slot;
      readonly parts: number;
      /** Distinguishes two snapshots of one slot. */
      readonly id: number;
      readonly masters: MasterMembership;
      readonly mastersSlot: Slot;
    }
  | { readonly kind: "fetchSnapshot"; readonly through: Slot; readonly part: number; readonly id: number }
  | {
      readonly kind: "snapshotPart";
      readonly through: Slot;
      readonly part: number;
      readonly bytes: Uint8Array;
      readonly id: number;
    }
  /** Leadership transfer: a stopping leader asks the most advanced peer to lead without waiting for a timeout. */
  | { readonly kind: "takeOver"; readonly ballot: Ballot };
