/** What an execution server receives. */
import type { StoredVersion, Ticket, VersionReference } from "../change.ts";
import type { Digest, Epoch, RequestId } from "../ids.ts";
import type { GivenState } from "./dry-run.ts";

/** One attempt of one request. */
export type DispatchOrder = {
  readonly ticket: Ticket;
  readonly input: string;
  /** Run alone in a fresh worker (suspect lane). */
  readonly disposable: boolean;
  /** Report conflicts, limits and bugs of trusted code as entries. */
  readonly verifiesFailures?: true;
  /** The request may have to run again, so a bug must not become its outcome. */
  readonly keepsBugsOpen?: true;
  /** Nor must a violated policy. Only with `keepsBugsOpen`. */
  readonly keepsViolationsOpen?: true;
};

/** Regulator → execution server: all tickets that were waiting. */
export type DispatchMessage = {
  readonly kind: "dispatch";
  readonly orders: readonly DispatchOrder[];
};

/**
 * Regulator → another execution server: run the request again on the state at its place in the chain; the result goes
 * to the testers and is discarded (docs/internals/protocol.md §6). `reads` are the versions the failing attempt read, where known;
 * other objects are read at their newest.
 */
export type ShadowRunMessage = {
  readonly kind: "shadowRun";
  readonly run: string;
  readonly ticket: Ticket;
  readonly input: string;
  readonly reads: readonly VersionReference[];
  /** As in a {@link DispatchOrder}. Bugs are always kept open. */
  readonly verifiesFailures?: true;
  /** A past request is re-executed on this state, and nothing is fetched. Its handler sees the original `requestId`. */
  readonly given?: { readonly state: GivenState; readonly requestId: RequestId; readonly mayShareWorker: boolean };
};

/** Member → execution server. */
export type FetchedMessage = {
  readonly kind: "fetched";
  readonly fetch: string;
  /** Newest version of each object asked for (or the version asked for); null when there is none. */
  readonly objects: readonly {
    readonly object: string;
    readonly version: StoredVersion | null;
  }[];
  /** The last journalled batch of the ticket's chain, as this member holds it. */
  readonly tip: Digest;
};
export type AcknowledgedMessage = {
  readonly kind: "acknowledged";
  readonly digests: readonly Digest[];
};
/** Names a fetch's ticket, or the entry for which its whole batch was refused. */
export type RefusedMessage = {
  readonly kind: "refused";
  readonly requestId: RequestId;
  readonly attempt: number;
  /** Stable code: "obsolete-request", "ticket", "sender", "stale-epoch", "scope", "order", "not-newest", "fenced", "overloaded", "malformed". */
  readonly reason: string;
};
/** Member → execution server: changes from this serial on are missing in the epoch. */
export type ResendMessage = {
  readonly kind: "resend";
  readonly epoch: Epoch;
  readonly fromSerial: number;
};

export type ToExecutionServer =
  DispatchMessage | ShadowRunMessage | FetchedMessage | AcknowledgedMessage | RefusedMessage | ResendMessage;
