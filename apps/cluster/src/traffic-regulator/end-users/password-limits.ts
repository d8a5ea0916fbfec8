/** Limits on password work: how much hashing an address gets, and how many guesses at passwords and codes. */
import { trimOldest } from "@redoubt/shared";
import { rateLimited } from "./rejection.ts";

const NAMES_MAX = 100_000;

/** A token bucket for each name, kept as the time at which it is full again. */
class Buckets {
  readonly #fullAt = new Map<string, number>();
  readonly #capacity: number;
  readonly #refillMs: number;

  constructor(capacity: number, refillMs: number) {
    this.#capacity = capacity;
    this.#refillMs = refillMs;
  }

  /** Zero when a token is available. */
  waitMs(name: string, now: number): number {
    return Math.max(0, (this.#fullAt.get(name) ?? now) - now - (this.#capacity - 1) * this.#refillMs);
  }

  take(name: string, now: number): void {
    const fullAt = Math.max(this.#fullAt.get(name) ?? now, now) + this.#refillMs;
    this.#fullAt.delete(name);
    this.#fullAt.set(name, Math.min(fullAt, now + this.#capacity * this.#refillMs));
    trimOldest(this.#fullAt, NAMES_MAX);
  }

  reset(name: string): void {
    this.#fullAt.delete(name);
  }
}

const MINUTE_MS = 60_000;

/**
 * Failed logins. An account that is being guessed from many addresses allows each of them one failure in 15 minutes. An
 * address without a recent failure may always try, so nobody can lock the owner out from elsewhere.
 */
export class LoginThrottle {
  readonly #byAddress = new Buckets(10, MINUTE_MS);
  readonly #byAccount = new Buckets(50, MINUTE_MS);
  readonly #recentFailures = new Buckets(1, 15 * MINUTE_MS);
  readonly #failingAddresses = new Buckets(1, MINUTE_MS);

  hasFailed(address: string, now: number): boolean {
    return this.#failingAddresses.waitMs(address, now) > 0;
  }

  /** Throws when this attempt must wait. */
  check(account: string, address: string, now: number): void {
    const pair = `${address} ${account}`;
    const isGuessed = this.#byAccount.waitMs(account, now) > 0;
    const waitMs = Math.max(this.#byAddress.waitMs(pair, now), isGuessed ? this.#recentFailures.waitMs(pair, now) : 0);
    if (waitMs > 0) throw rateLimited("Too many logins to this account from this address have failed.", waitMs);
  }

  failed(account: string, address: string, now: number): void {
    this.#byAccount.take(account, now);
    this.#failingAddresses.take(address, now);
    for (const buckets of [this.#byAddress, this.#recentFailures]) buckets.take(`${address} ${account}`, now);
  }

  succeeded(account: string, address: string): void {
    for (const buckets of [this.#byAddress, this.#recentFailures]) buckets.reset(`${address} ${account}`);
  }
}

/** Wrong codes that an address may send at once. After them it gets one try in six seconds. @limit Rate limits */
const WRONG_CODES_MAX = 20;

/** Wrong codes count against the sender's address and never against an account, which a guesser could otherwise lock. */
export class CodeThrottle {
  readonly #byAddress = new Buckets(WRONG_CODES_MAX, 6_000);

  /** Throws when this attempt must wait. */
  check(address: string, now: number): void {
    const waitMs = this.#byAddress.waitMs(address, now);
    if (waitMs > 0) throw rateLimited("This address has sent too many wrong codes.", waitMs);
  }

  failed(address: string, now: number): void {
    this.#byAddress.take(address, now);
  }
}

/** Limits how many accounts one address can try a password on. */
export class PasswordRate {
  readonly #rates = new Buckets(200, 500);

  /** Counts one hash against the address, or throws when it has used up its rate. */
  charge(address: string, now: number): void {
    const waitMs = this.#rates.waitMs(address, now);
    if (waitMs > 0) throw rateLimited("This address has sent too many passwords.", waitMs);
    this.#rates.take(address, now);
  }
}
