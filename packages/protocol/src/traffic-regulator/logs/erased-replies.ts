/**
 * The requests that were erased within the idempotency window. A replica that has not finished the erasure still has
 * their replies, and must not be asked for them.
 */
import { type RequestId, trimOldest } from "@redoubt/shared";

/** Beyond it, the members' answers show that a reply is erased. */
const REQUESTS_MAX = 50_000;
const DIGITS = 16;

export interface SavedErasures {
  readonly number: number;
  readonly requests: readonly (readonly [string, number])[];
}

export class ErasedReplies {
  /** Of the last erasure. */
  number = 0;
  /** When each was erased, oldest first. */
  #requests = new Map<string, number>();

  has(requestId: RequestId): boolean {
    return this.#requests.size > 0 && this.#requests.has(requestId.slice(0, DIGITS));
  }

  add(requestId: RequestId, at: number): void {
    this.#requests.set(requestId.slice(0, DIGITS), at);
    trimOldest(this.#requests, REQUESTS_MAX);
  }

  forgetBefore(before: number): void {
    for (const [request, at] of this.#requests) {
      if (at >= before) return;
      this.#requests.delete(request);
    }
  }

  export(): SavedErasures {
    return { number: this.number, requests: [...this.#requests] };
  }

  restore({ number, requests }: SavedErasures): void {
    this.number = number;
    this.#requests = new Map(requests);
  }
}
