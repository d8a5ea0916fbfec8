/** Holds back the restart of processes whose successor might not start, and remembers why. */
import type { RestartCheck, RestartTarget } from "./restart-check.ts";
import type { Clock } from "../jobs/clock.ts";

/** A result is reused for this long, except right before a process is stopped. */
const KNOWN_MS = 10_000;

export class RestartGuard {
  readonly #check: RestartCheck;
  readonly #clock: Clock;
  readonly #results = new Map<string, { readonly problem: string | undefined; readonly atMs: number }>();

  constructor(check: RestartCheck, clock: Clock) {
    this.#clock = clock;
    this.#check = check;
  }

  get blocked(): { name: string; problem: string }[] {
    return [...this.#results].flatMap(([name, { problem }]) => (problem === undefined ? [] : [{ name, problem }]));
  }

  problemOf(name: string): string | undefined {
    return this.#results.get(name)?.problem;
  }

  /** Checks the processes that are due for a restart, and forgets the others. */
  async review(due: readonly RestartTarget[]): Promise<void> {
    for (const name of this.#results.keys()) if (!due.some((each) => each.name === name)) this.#results.delete(name);
    for (const target of due) await this.check(target);
  }

  async check(target: RestartTarget, ageMsMax = KNOWN_MS): Promise<string | undefined> {
    const known = this.#results.get(target.name);
    if (known && this.#clock.monotonicMs() - known.atMs < ageMsMax) return known.problem;
    const problem = await this.#check(target);
    this.#results.set(target.name, { problem, atMs: this.#clock.monotonicMs() });
    return problem;
  }
}
