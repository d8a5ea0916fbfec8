/**
 * The trace of one request, hop by hop, on the traffic regulator's monotonic clock. It is for operators and never
 * affects a decision. Only recent traces are kept, in memory, so a restart loses them.
 */
import type { Verdict } from "../change.ts";
import type { Epoch, ServerName } from "../ids.ts";

/** Something that happened to a request. */
export type RequestEventSeen =
  /** Restored from the journal after a restart. Earlier hops are unknown. */
  | { readonly kind: "restored" }
  /** The state it entered, and the event that caused the transition. */
  | { readonly kind: "entered"; readonly state: string; readonly because: string }
  | {
      readonly kind: "dispatched";
      readonly attempt: number;
      readonly server: ServerName;
      readonly epoch: Epoch;
      readonly testers: readonly ServerName[];
      readonly members: readonly ServerName[];
      /** In a worker process of its own (suspect lane). */
      readonly alone: boolean;
    }
  /** A member reports that it holds the change, with its verdict if it tested it. */
  | {
      readonly kind: "acknowledged";
      readonly attempt: number;
      readonly server: ServerName;
      /** Prefix of the change digest, equal among members that hold the same change. */
      readonly change: string;
      /** False: it was only confirmed (read-only requests). */
      readonly durable: boolean;
      readonly verdict?: Verdict;
    }
  /** A derived read was sent to members, which compute its reply themselves. */
  | { readonly kind: "read"; readonly epoch: Epoch; readonly testers: readonly ServerName[] }
  | {
      readonly kind: "readResult";
      readonly server: ServerName;
      readonly result: "reply" | "failed" | "declined";
      /** Prefix of the reply's digest, or the check that failed. */
      readonly detail: string;
    }
  /** Verdict of an acceptance test server of the basic profile. */
  | { readonly kind: "tested"; readonly attempt: number; readonly server: ServerName; readonly verdict: Verdict }
  | {
      readonly kind: "failed";
      readonly attempt: number;
      readonly server: ServerName;
      readonly detector: string;
      readonly check: string;
      readonly detail: string;
    }
  | {
      readonly kind: "shadowStarted";
      readonly attempt: number;
      readonly server: ServerName;
      readonly testers: readonly ServerName[];
    }
  | { readonly kind: "shadowTested"; readonly attempt: number; readonly server: ServerName; readonly verdict: Verdict }
  | {
      readonly kind: "shadowEnded";
      readonly attempt: number;
      readonly server: ServerName;
      readonly judgement: "innocent" | "malformed" | "untestable" | "inconclusive";
      readonly detail: string;
    }
  | { readonly kind: "convicted"; readonly server: ServerName; readonly evidence: string }
  /** The masters' decision arrived. */
  | { readonly kind: "decided"; readonly decision: "verified" | "closed"; readonly attempt: number | null }
  /** A retry with the same key arrived. It waits with the original, or gets the logged reply. */
  | { readonly kind: "repeated" }
  /** Clients were answered. */
  | {
      readonly kind: "answered";
      readonly status: number;
      readonly exchanges: number;
      /** How many of the exchanges were retries, which a response header marks. */
      readonly repeated: number;
      readonly because:
        | "all-members"
        | "masters"
        | "replicas"
        | "closed"
        | "expired"
        | "patience"
        | "logged"
        | "withheld"
        | "held"
        | "overloaded";
    };

export type RequestHop = RequestEventSeen & {
  /** Milliseconds since {@link RequestTraceSeen.since}. */
  readonly ms: number;
};

export interface RequestTraceSeen {
  /** Milliseconds since 1970: admission, or the restart that brought the request back. */
  readonly since: number;
  /** Where the request came from; empty for one that the regulator made itself. */
  readonly host: string;
  readonly hops: readonly RequestHop[];
  /** Number of hops dropped beyond the limit. */
  readonly omitted: number;
}
