/** The entries of L1, and the table of those that are held for review. */
import { assert, type RequestId } from "@redoubt/shared";
import type { Hold, QuarantinedRecord } from "../types.ts";

export interface MalformedEntry extends QuarantinedRecord {
  readonly review: "new" | "released" | "confirmed";
  /** Its sanctions were lifted because the application was at fault. It may still await review. */
  readonly isCleared?: true;
}

/** Requests held for review. @limit Quarantine */
const HELD_MAX = 256;
/**
 * Requests held for review per client. The first one blocks the client, so only requests in flight can follow.
 * @limit Quarantine
 */
const HELD_PER_CLIENT_MAX = 16;
const INPUT_CHARACTERS_MAX = 16 * 1024 * 1024;

export interface HeldEntry extends MalformedEntry {
  readonly hold: Hold;
  /** The request will be rejected and the masters are asked to close its ID. It can no longer be released. */
  readonly isEnding: boolean;
}

/**
 * Quarantined requests held for review (ADR 0021): the part of L1 whose clients have no final answer yet. They are
 * never dispatched from here. A held request moves to L3 when an administrator releases it, or to the rest of L1 when
 * the masters close it.
 *
 * Held requests are never evicted, because the masters know nothing of them. A request that does not fit is not held.
 */
export class HeldRequests {
  readonly #held = new Map<RequestId, HeldEntry>();
  #inputCharacters = 0;
  /** When the masters were last asked to close the ending holds. */
  askedAt = Number.NEGATIVE_INFINITY;

  get size(): number {
    return this.#held.size;
  }

  get(requestId: RequestId): HeldEntry | undefined {
    return this.#held.get(requestId);
  }

  /** Oldest first. */
  all(): HeldEntry[] {
    return [...this.#held.values()];
  }

  isOwner(clientId: string): boolean {
    return this.#countOf(clientId) > 0;
  }

  hasCapacityFor({ clientId, inputText }: Pick<QuarantinedRecord, "clientId" | "inputText">): boolean {
    if (this.#held.size >= HELD_MAX || this.#inputCharacters + inputText.length > INPUT_CHARACTERS_MAX) return false;
    return this.#countOf(clientId) < HELD_PER_CLIENT_MAX;
  }

  add(entry: HeldEntry): void {
    assert(!this.#held.has(entry.requestId), "a request is held once");
    this.#held.set(entry.requestId, entry);
    this.#inputCharacters += entry.inputText.length;
  }

  replace(entry: HeldEntry): void {
    this.#held.set(entry.requestId, entry);
  }

  /** Marks the request for rejection. */
  end(requestId: RequestId): void {
    const entry = this.#held.get(requestId);
    if (entry) this.#held.set(requestId, { ...entry, isEnding: true });
  }

  remove(requestId: RequestId): HeldEntry | undefined {
    const entry = this.#held.get(requestId);
    if (!entry) return undefined;
    this.#held.delete(requestId);
    this.#inputCharacters -= entry.inputText.length;
    return entry;
  }

  #countOf(clientId: string): number {
    let count = 0;
    for (const entry of this.#held.values()) if (entry.clientId === clientId) count++;
    return count;
  }
}
