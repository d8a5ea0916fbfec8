/**
 * Caches which tokens of each active user are valid: those with the credential's current fingerprint that were not logged out.
 * Entries come from the replicas alone, never from a reply that a client could have replayed.
 */
import { trimOldest } from "@redoubt/shared";

/** Bounds how long a token outlives a password change or logout whose reply this process did not see. */
const FRESH_MS = 30_000;
const USERS_MAX = 100_000;

export interface ValidTokens {
  /** Null when the user has no credential. */
  readonly fingerprint: string | null;
  readonly isDisabled?: boolean;
  readonly revoked?: readonly string[] | undefined;
}

interface Entry {
  readonly valid: Promise<ValidTokens>;
  readonly readAt: number;
}

export class Sessions {
  readonly #entries = new Map<string, Entry>();

  /** Concurrent requests of a user share one `read`. */
  of(user: string, now: number, read: () => Promise<ValidTokens>): Promise<ValidTokens> {
    const known = this.#entries.get(user);
    if (known && now >= known.readAt && now - known.readAt < FRESH_MS) return known.valid;
    const entry: Entry = { valid: read(), readAt: now };
    this.#entries.delete(user);
    this.#entries.set(user, entry);
    trimOldest(this.#entries, USERS_MAX);
    entry.valid.catch(() => {
      if (this.#entries.get(user) === entry) this.#entries.delete(user);
    });
    return entry.valid;
  }

  forget(user: string): void {
    this.#entries.delete(user);
  }
}
