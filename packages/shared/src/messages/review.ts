/** An administrator's decision about quarantined requests or a block, and its effects as the traffic regulator computes them. */
import type { RequestId } from "../ids.ts";

/** Requests in one quarantine decision. @limit Administration */
export const REVIEW_REQUESTS_MAX = 500;

export type ReviewDecision =
  | { readonly kind: "release"; readonly requestIds: readonly RequestId[]; readonly rerun: boolean }
  | { readonly kind: "reject" | "confirm" | "reopen"; readonly requestIds: readonly RequestId[] }
  | { readonly kind: "unblock"; readonly principal?: string; readonly address?: string };

export interface SenderEffect {
  readonly kind: "client" | "address";
  readonly name: string;
  /** Whether its requests are refused before the decision, and after it. */
  readonly wasBlocked: boolean;
  readonly isBlocked: boolean;
  /** How long its new block lasts, if it gets one; 0: until it is lifted. */
  readonly blockMs: number;
  /** The decision removes a block of this name. Another one, or that of a network, may remain. */
  readonly losesBlock: boolean;
  /** It is on the allow list, or is an address of the cluster. */
  readonly isExempt: boolean;
  /** It is not blocked, because other established callers use its address. */
  readonly isShared?: true;
  /** It sent the same payload in a request that the decision does not name. */
  readonly isIndirect: boolean;
}

export interface SignatureEffect {
  readonly signature: string;
  readonly operation: string;
  readonly wasActive: boolean;
  readonly isActive: boolean;
}

/** After a request, its sender has sent the same operation and input under another key. */
export interface Resend {
  readonly requestId: RequestId;
  /** The later request. */
  readonly as: RequestId;
  readonly state: "succeeded" | "pending" | "quarantined";
}

export interface ReviewEffects {
  /** Digest of the effects. A command that carries it is refused if the effects would differ. */
  readonly previewId: string;
  /** The requests whose review state changes. */
  readonly requestIds: readonly RequestId[];
  /** Held requests that were released and have run, or are running. The decision leaves them alone. */
  readonly skipped: readonly RequestId[];
  /** Requests that have left the regulator's bounded log: their senders cannot be blocked again, and they cannot be rerun. */
  readonly evicted: readonly RequestId[];
  readonly senders: readonly SenderEffect[];
  /** Affected senders beyond the listed ones. */
  readonly moreSenders: number;
  readonly signatures: readonly SignatureEffect[];
  /** Learned signatures that a release removes. Not covered by `previewId`, because learning may still be running. */
  readonly withdrawn?: readonly string[];
  /** Requests that run, one after another in this order: a held one under its own ID, a rejected one under a new ID. */
  readonly runs: readonly { readonly requestId: RequestId; readonly runsAs: RequestId }[];
  /** Among the requests that run. `previewId` covers those whose later request has had an effect, or may have one. */
  readonly resent: readonly Resend[];
  /** Held requests that are rejected for good. */
  readonly rejected: readonly RequestId[];
}
