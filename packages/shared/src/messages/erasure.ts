/** The messages that erase past values from history (docs/internals/protocol.md §15). */
import type { Digest, RequestId, Slot } from "../ids.ts";

export const ERASURE_LIMITS = {
  /** Objects and principals in one order. */
  targetsMax: 10_000,
  /** Of their names together. */
  charactersMax: 512 * 1024,
  /** A plan that would list more is cut short, and the rest is erased in another round. */
  editBytesMax: 1536 * 1024,
  keptMax: 1_000,
  /** In one answer. */
  rootsMax: 1_024,
} as const;

/** The versions of an object from 1 up to and including `through`, which is never the newest. */
export interface ErasureTarget {
  readonly object: string;
  readonly through: number;
}

export interface ErasureOrder {
  readonly id: string;
  readonly objects: readonly ErasureTarget[];
  /** The inputs and replies of all their requests go too. */
  readonly principals: readonly string[];
  /** Principals whose requests a hold keeps. The plan reports the objects that these requests involve. */
  readonly heldPrincipals?: readonly string[];
}

/** An object that a request of this principal has read, written or looked up. */
export interface Involvement {
  readonly object: string;
  readonly principal: string;
}

export interface ErasureCounts {
  /** Including index pages and other built-in objects. */
  readonly versions: number;
  /** Those that lose their input and reply. */
  readonly requests: number;
  readonly effects: number;
}

export interface ErasurePreview extends ErasureCounts {
  readonly requestIds: readonly RequestId[];
  /** Objects that may hold a value and stay, because it is in their newest version, such as undelivered effects. */
  readonly kept: readonly string[];
  /** Present if the plan would erase requests of held principals. The manager then does not approve it. */
  readonly held?: readonly Involvement[];
  /** False if there is more than one round can erase. */
  readonly isComplete: boolean;
}

/** The last round of an order, with the counts of all its rounds. */
export interface DecidedErasure extends ErasureCounts {
  readonly id: string;
  /** Rounds are numbered from 1. */
  readonly number: number;
  readonly slot: Slot;
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly isComplete: boolean;
}

/** Manager → masters: have the members plan this order. The command lapses unless it is repeated. */
export type ErasureMessage = {
  readonly kind: "erasure";
  /** Another query starts a new plan. */
  readonly query: string;
  readonly order: ErasureOrder;
  /** Nothing will be approved, so the plan need not stay valid. */
  readonly isPreview?: boolean;
  /** The digest of the plan that is to be carried out. Without it, nothing is erased. */
  readonly approved?: Digest;
};

/** Primary master → manager. */
export type ErasureStatusMessage = {
  readonly kind: "erasureStatus";
  readonly query: string;
  readonly last: DecidedErasure | null;
  /** What t+1 members have planned, until it is approved. */
  readonly plan?: ErasurePreview & { readonly digest: Digest };
  /** Why the order cannot be carried out. */
  readonly refusal?: string;
};

/** Everything but the history itself that a plan depends on. */
export interface ErasureTerms {
  readonly order: ErasureOrder;
  readonly number: number;
  readonly at: number;
  /** Later changes are not looked at. */
  readonly slot: Slot;
  /** The digest of the horizon's snapshot. */
  readonly base: Digest | null;
}

/** Primary master → member. `name` identifies the terms. */
export type PlanErasureMessage = { readonly kind: "planErasure"; readonly name: string; readonly terms: ErasureTerms };

/** Member → primary master. */
export type ErasurePlannedMessage = {
  readonly kind: "erasurePlanned";
  readonly name: string;
  readonly identity: string;
  readonly plan: Uint8Array;
};

/** Replica → masters: what proves the batches of this erasure and the following ones. */
export type AskErasureRootsMessage = { readonly kind: "askErasureRoots"; readonly first: number };

export type ErasureRootsMessage = {
  readonly kind: "erasureRoots";
  readonly first: number;
  readonly roots: readonly Digest[];
};
