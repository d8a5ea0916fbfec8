/** The fair queue for password hashes (docs/reference/limits.md). Its order never depends on whether an account exists. */
import { availableParallelism } from "node:os";
import { FairQueue, Streak } from "@redoubt/protocol";
import type { PasswordLoad } from "@redoubt/shared";
import { rateLimited } from "./rejection.ts";

/** Node.js has four threads for such work. Returning logins have one of their own, and the journal needs one. */
const RUNNING_MAX = 2;
/** Password hashes in the queue; beyond that the addresses with the most get 429 `rate-limited`. @limit Rate limits */
const WAITING_MAX = 512;
/** Time that a login waits for its password check before it gets 429 `rate-limited`. @limit Rate limits */
const LOGIN_WAIT_MS = 10_000;
/** Time that a new password waits to be hashed before its request gets 429 `rate-limited`. @limit Rate limits */
const NEW_PASSWORD_WAIT_MS = 30_000;
/** How long hashing leaves CPU time to other requests after the last of them. */
const YIELD_MS = 1_000;
/** With this many waiting, hashing would otherwise never stop. */
const BACKLOG = 8;
const PAUSE_FACTOR = 2;
const IS_SMALL_MACHINE = availableParallelism() <= 4;
/** A full queue refuses after this time, in which a returning login can still succeed. */
const EVICTED_MS = 1_500;
const NOTICEABLE_MS = 1_000;
const ADDRESSES_REPORTED = 5;

/** `failing`: a login from an address with a recent failure. `returning` ones have a queue of their own. */
const WEIGHTS = { returning: 1, login: 8, "new-password": 8, failing: 1 } as const;
export type HashKind = keyof typeof WEIGHTS;

interface Job {
  readonly address: string;
  readonly queuedAt: number;
  /** Resolves with true after a wrong password. */
  readonly start: () => Promise<boolean>;
  readonly refuse: () => void;
}

interface Lane {
  readonly queue: FairQueue<Job>;
  running: number;
}

export class HashQueue {
  readonly #returning: Lane = { queue: new FairQueue<Job>(() => 1), running: 0 };
  readonly #others: Lane = { queue: new FairQueue<Job>(() => 1), running: 0 };
  readonly #waiting = new Set<Job>();
  readonly #heldBack = new Streak();
  #yieldUntil = Number.NEGATIVE_INFINITY;

  /** True if a hash would have to wait. */
  get isBusy(): boolean {
    return this.#waiting.size > 0 || this.#others.running >= RUNNING_MAX;
  }

  /** Call for every request that needs no hash. */
  noteOtherWork(): void {
    this.#yieldUntil = performance.now() + YIELD_MS;
  }

  /** Rejects with a 429 if the work has not started by its deadline, or when `signal` aborts. `false` means a wrong password. */
  run<Value>(kind: HashKind, address: string, work: () => Promise<Value>, signal?: AbortSignal): Promise<Value> {
    const lane = kind === "returning" ? this.#returning : this.#others;
    const { queue } = lane;
    return new Promise((resolve, reject) => {
      const giveUp = (): void => queue.remove((each) => each === job)[0]?.refuse();
      const deadline = setTimeout(giveUp, kind === "new-password" ? NEW_PASSWORD_WAIT_MS : LOGIN_WAIT_MS).unref();
      const leave = (): void => {
        clearTimeout(deadline);
        this.#waiting.delete(job);
        if (performance.now() - job.queuedAt > NOTICEABLE_MS) this.#heldBack.note(performance.now());
      };
      const job: Job = {
        address,
        queuedAt: performance.now(),
        start: () => {
          leave();
          const result = work();
          resolve(result);
          return result.then(
            (value) => value === false,
            () => false,
          );
        },
        refuse: () => {
          leave();
          reject(rateLimited("Too many passwords are being checked. This one was not.", 1_000));
        },
      };
      signal?.addEventListener("abort", giveUp);
      this.#waiting.add(job);
      queue.push(
        [
          { name: kind, weight: WEIGHTS[kind] },
          { name: address, weight: 1 },
        ],
        job,
      );
      const evicted = queue.size > WAITING_MAX ? queue.evict() : undefined;
      if (evicted) setTimeout(evicted.refuse, EVICTED_MS).unref();
      this.#startNext(lane);
    });
  }

  /** On a small machine a backlog then gets one thread, which pauses after each wrong password. */
  #isYielding({ queue }: Lane): boolean {
    return IS_SMALL_MACHINE && queue.size >= BACKLOG && performance.now() < this.#yieldUntil;
  }

  #startNext(lane: Lane): void {
    while (lane.running < (lane === this.#returning || this.#isYielding(lane) ? 1 : RUNNING_MAX)) {
      const job = lane.queue.shift();
      if (!job) return;
      const startedAt = performance.now();
      const end = (): void => {
        lane.running--;
        this.#startNext(lane);
      };
      lane.running++;
      void job.start().then((isWrong) => {
        const isPaced = isWrong && this.#isYielding(lane) && lane.running === 1;
        if (isPaced) setTimeout(end, PAUSE_FACTOR * (performance.now() - startedAt)).unref();
        else end();
      });
    }
  }

  report(): PasswordLoad {
    const counts = new Map<string, number>();
    for (const { address } of this.#waiting) counts.set(address, (counts.get(address) ?? 0) + 1);
    const most = [...counts].sort(([, one], [, other]) => other - one).slice(0, ADDRESSES_REPORTED);
    return {
      waiting: this.#waiting.size,
      heldBackSeconds: this.#heldBack.seconds(performance.now()),
      addressCount: counts.size,
      addresses: most.map(([address]) => address),
    };
  }
}
