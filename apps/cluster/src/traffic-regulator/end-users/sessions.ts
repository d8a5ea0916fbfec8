/**
 * Caches the fingerprint of each active user's credential: a token is valid only while its fingerprint is the current one.
 * Entries come from the replicas alone, never from a reply that a client could have replayed.
 */
import { trimOldest } from "@redoubt/shared";

/** Bounds how long a token outlives a password change whose reply this process did not see. */
const FRESH_MS = 30_000;
const USERS_MAX = 100_000;

interface Entry {
  /** Null when the user has no credential. */
  readonly fingerprint: Promise<string | null>;
  readonly readAt: number;
}

export class Sessions {
  readonly #entries = new Map<string, Entry>();

  /** Concurrent requests of a user share one `read`. */
  fingerprintOf(user: string, now: number, read: () => Promise<string | null>): Promise<string | null> {
    const known = this.#entries.get(user);
    if (known && now >= known.readAt && now - known.readAt < FRESH_MS) return known.fingerprint;
    const entry: Entry = { fingerprint: read(), readAt: now };
    this.#entries.delete(user);
    this.#entries.set(user, entry);
    trimOldest(this.#entries, USERS_MAX);
    entry.fingerprint.catch(() => {
      if (this.#entries.get(user) === entry) this.#entries.delete(user);
    });
    return entry.fingerprint;
  }

  forget(user: string): void {
    this.#entries.delete(user);
  }
}
