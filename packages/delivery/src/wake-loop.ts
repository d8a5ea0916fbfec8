/** Timers do not follow the wall clock, and cannot wait for months. */
const SLEEP_MAX_MS = 3_600_000;

/** Runs one step at a time: when it is woken, also during a step, and when the last step's sleep is over. */
export class WakeLoop {
  readonly #step: () => Promise<number | undefined>;
  #running: Promise<void> | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isWanted = false;
  isClosed = false;

  /** @param step must not reject; resolves with the time to sleep, or with undefined to sleep until `wake` */
  constructor(step: () => Promise<number | undefined>) {
    this.#step = step;
  }

  wake(): void {
    this.#isWanted = true;
    this.#running ??= Promise.resolve().then(() => this.#run());
  }

  /** Resolves when no step is running or wanted. */
  async settled(): Promise<void> {
    await this.#running;
  }

  close(): void {
    this.isClosed = true;
    clearTimeout(this.#timer);
  }

  async #run(): Promise<void> {
    while (this.#isWanted && !this.isClosed) {
      this.#isWanted = false;
      clearTimeout(this.#timer);
      const ms = await this.#step();
      if (ms !== undefined && !this.isClosed) this.#timer = setTimeout(() => this.wake(), Math.min(SLEEP_MAX_MS, ms));
    }
    this.#running = undefined;
  }
}
