/** Questions about replicas that stay open after their request has ended. `inquiries.ts` concludes them. */
import type { Digest, RequestId, ServerName } from "@redoubt/shared";
import type { Attempt, PendingRequest } from "../../logs/index.ts";

/** Members named different changes, and the execution server's signature is still to come. */
export interface Dispute {
  readonly request: PendingRequest;
  readonly attempt: Attempt;
  readonly expiresAt: number;
  askAt: number;
}

/** Testers that hold a change and whose verdicts are overdue. */
export interface OverdueVerdicts {
  readonly request: PendingRequest;
  readonly attempt: Attempt;
  readonly testers: Set<ServerName>;
  readonly expiresAt: number;
}

export class Inquiries {
  readonly disputes = new Map<RequestId, Dispute>();
  /** Oldest first. */
  readonly overdue = new Map<RequestId, OverdueVerdicts>();
  /** The changes that each member has named or shown for a disputed attempt, including those it has retracted. */
  readonly claims = new WeakMap<NonNullable<Attempt["divergence"]>, Map<ServerName, Set<Digest>>>();

  get isEmpty(): boolean {
    return this.disputes.size === 0 && this.overdue.size === 0;
  }

  get wakeAt(): number {
    if (this.isEmpty) return Number.POSITIVE_INFINITY;
    let at = this.overdue.values().next().value?.expiresAt ?? Number.POSITIVE_INFINITY;
    for (const { askAt } of this.disputes.values()) at = Math.min(at, askAt);
    return at;
  }
}
