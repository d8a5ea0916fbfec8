/** Holds back the restart of processes whose successor might not start, and remembers why. */
import type { RestartTarget } from "./restart-check.ts";

/** A result is reused for this long, except right before a process is stopped. */
const KNOWN_MS = 10_000;

export class RestartGuard {
  readonly #check: (target: RestartTarget) => Promise<string | undefined>;
  readonly #results = new Map<string, { readonly problem: string | undefined; readonly atMs: number }>();

  constructor(check: (target: RestartTarget) => Promise<string | undefined>) {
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
    for (const target of due) {
      const known = this.#results.get(target.name);
      if (known === undefined || performance.now() - known.atMs >= KNOWN_MS) await this.checkNow(target);
    }
  }

  async checkNow(target: RestartTarget): Promise<string | undefined> {
    const problem = await this.#check(target);
    this.#results.set(target.name, { problem, atMs: performance.now() });
    return problem;
  }
}
