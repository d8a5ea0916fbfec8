/** Decides whether and when the password of a login is checked. */
import { trimOldest } from "@redoubt/shared";
import type { HashQueue } from "./hash-queue.ts";
import { LoginThrottle } from "./password-limits.ts";

/** Pairs of an account and an address whose logins go first. The oldest are forgotten. @limit Rate limits */
const RETURNING_MAX = 100_000;
/** Logins that go first without a success in between. It bounds the guesses that a neighbour of the owner gains. */
const FIRST_TRIES = 3;

export class Logins {
  readonly #queue: HashQueue;
  readonly #now: () => number;
  readonly #throttle = new LoginThrottle();
  /** The tries left, by address and account. */
  readonly #returning = new Map<string, number>();

  constructor(queue: HashQueue, now: () => number) {
    this.#queue = queue;
    this.#now = now;
  }

  /** The account has proved itself at this address, with its password or a token. */
  succeeded(account: string, address: string): void {
    this.#returning.set(`${address} ${account}`, FIRST_TRIES);
    trimOldest(this.#returning, RETURNING_MAX);
  }

  /**
   * Every login takes its ordinary turn. A returning one is also checked ahead of it, and that check counts only if the password
   * is right: a quick refusal would tell others at that address that the account exists.
   */
  async check(account: string, address: string, isRight: () => Promise<boolean>): Promise<boolean> {
    const pair = `${address} ${account}`;
    const tries = this.#queue.isBusy ? (this.#returning.get(pair) ?? 0) : 0;
    const attempt = async (): Promise<boolean> => {
      this.#throttle.check(account, address, this.#now());
      return isRight();
    };
    const ended = new AbortController();
    const kind = this.#throttle.hasFailed(address, this.#now()) ? "failing" : "login";
    const counted = async (): Promise<boolean> => {
      const outcome = await attempt();
      if (!outcome) this.#throttle.failed(account, address, this.#now());
      return outcome;
    };
    let outcome = this.#queue.run(kind, address, counted, ended.signal);
    if (tries > 0) {
      this.#returning.set(pair, tries - 1);
      const inTurn = outcome;
      const first = this.#queue.run("returning", address, attempt, ended.signal).catch(() => false);
      outcome = Promise.race([inTurn, first.then((right) => right || inTurn)]).finally(() => ended.abort());
    }
    if (!(await outcome)) return false;
    this.#throttle.succeeded(account, address);
    return true;
  }
}
