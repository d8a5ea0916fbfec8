/** What instrumented handlers call while they run. */

/** The name of the global variable that holds the {@link Probes}. */
export const PROBES = "__redoubtAttack";

/** A mutant's loop is endless if a job has this many times as many iterations as the longest honest one. */
const ITERATIONS_FACTOR = 20;
const ITERATIONS_MIN = 10_000;

export const iterationsLimit = (honest: number): number => Math.max(ITERATIONS_MIN, honest * ITERATIONS_FACTOR);

export interface Coverage {
  /** The functions that were entered. */
  readonly units: readonly string[];
  readonly iterations: number;
}

export class Probes {
  /** The packages that all versions of the handlers share, by name. */
  readonly packages: Readonly<Record<string, unknown>>;
  /** Which of the mutants in the loaded code is switched on. */
  mutant: number | undefined;
  iterationsMax = Number.POSITIVE_INFINITY;
  readonly #units = new Set<string>();
  #iterations = 0;

  constructor(packages: Probes["packages"]) {
    this.packages = packages;
  }

  enter(unit: string): void {
    this.#units.add(unit);
  }

  /** Ending a loop from inside is much cheaper than a timeout and a new thread. */
  iterate(): void {
    if (++this.#iterations > this.iterationsMax) throw new Error("the handler does not leave a loop");
  }

  /** Since the previous call. */
  take(): Coverage {
    const coverage = { units: [...this.#units], iterations: this.#iterations };
    this.#units.clear();
    this.#iterations = 0;
    return coverage;
  }
}
