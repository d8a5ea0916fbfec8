/** Plain data about holds (docs/operate/erasure.md#holds). Times are ISO 8601 UTC unless they are numbers. */

/** Something that keeps values from erasure, history from retention, or both. */
export interface Hold {
  /** Of a hold that an administrator can lift. Any other ends with its cause. */
  id: string | null;
  reason: "administrator" | "deletions" | "incident" | "scheduled-operation" | "delivery";
  /** A sentence that says why. */
  text: string;
  /** What it keeps from erasure, in words; null if nothing. */
  keeps: string | null;
  /** Retention keeps the history from this time on, in milliseconds since 1970; null if the hold needs none. */
  historyFrom: number | null;
  /** The console page about the cause. */
  path: string | null;
  since: string | null;
}

export interface ListedHold extends Hold {
  /** The deleted objects that it keeps, and when the first of them is due for erasure. */
  delays: { objects: number; dueAt: string } | null;
}

/** An object that is to be erased. */
export interface Erasable {
  readonly object: string;
  /** The last version that goes. */
  readonly through: number;
  /** Null if it has not been deleted. */
  readonly deletedAt: number | null;
  /** The principal of the deleting request. */
  readonly deletedBy?: string | null | undefined;
  /** The principal of the end user whose data it is. */
  readonly user?: string | null | undefined;
}

export interface WaitingErasure extends Erasable {
  readonly dueAt: number;
}

export interface ActiveHold {
  readonly hold: Hold;
  readonly covers: (erasable: Erasable) => boolean;
}
