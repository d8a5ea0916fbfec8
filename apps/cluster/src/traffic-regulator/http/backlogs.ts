/**
 * Makes shedding cheap. A request reaches the fair queue only after it was parsed, validated and authenticated, so refusing a
 * flood there would take the CPU from the requests that are served. Once the queue has shed a sender's request, that sender gets
 * fewer requests in progress than it had then. Like a congestion window, the limit grows again with every other response.
 */
import type { Sender } from "./sender.ts";

/** Requests in progress that a sender keeps after the queue has shed one of them. @limit Rate limits */
const BACKLOG_MIN = 8;
const GROWTH_PER_RESPONSE = 1 / 8;
/** Keys and tokens end in their secret part, and hashing a whole token would be much of the cost of a refusal. */
const CREDENTIAL_CHARACTERS = 24;

export interface Backlog {
  readonly sender: string;
  requests: number;
  limit: number;
}

export class Backlogs {
  /** Only senders with requests in progress. */
  readonly #bySender = new Map<string, Backlog>();

  /** Undefined if the request must be shed. */
  add({ address, authorization = "" }: Sender): Backlog | undefined {
    const sender = `${address} ${authorization.slice(-CREDENTIAL_CHARACTERS)}`;
    const backlog = this.#bySender.get(sender) ?? { sender, requests: 0, limit: Infinity };
    if (backlog.requests + 1 > backlog.limit) return undefined;
    if (backlog.requests++ === 0) this.#bySender.set(sender, backlog);
    return backlog;
  }

  remove(backlog: Backlog, wasShed: boolean): void {
    if (--backlog.requests === 0) this.#bySender.delete(backlog.sender);
    backlog.limit = wasShed
      ? Math.max(BACKLOG_MIN, Math.min(backlog.limit, backlog.requests) - 1)
      : backlog.limit + GROWTH_PER_RESPONSE;
  }
}
