/** What instrumented code calls while it runs. */
import { userOf } from "../../model/names/names.ts";

/** The name of the global variable that holds the {@link Probes}. */
export const PROBES = "__redoubtAttack";

/** A mutant's loop is endless if a job has this many times as many iterations as the longest honest one. */
const ITERATIONS_FACTOR = 20;
const ITERATIONS_MIN = 10_000;

export const iterationsLimit = (honest: number): number => Math.max(ITERATIONS_MIN, honest * ITERATIONS_FACTOR);

export interface Coverage {
  /** The functions that were entered. */
  readonly units: readonly string[];
  /** Those of them that are guards or refusals. */
  readonly predicates: readonly string[];
  readonly iterations: number;
}

export class Probes {
  /** The packages that all versions of the handlers share, by name. */
  readonly packages: Readonly<Record<string, unknown>>;
  /** Which of the mutants in the loaded code is switched on. */
  mutant: number | undefined;
  iterationsMax = Number.POSITIVE_INFINITY;
  /** If true, a function counts as entered only during a call of {@link watch}. */
  isSelective = false;
  /** The caller of the current job, and the one whom a mutant mistakes for it. */
  callers: readonly [string, string] = ["", ""];
  readonly #units = new Set<string>();
  readonly #predicates = new Set<string>();
  #watched: string[] | undefined;
  #iterations = 0;

  constructor(packages: Probes["packages"]) {
    this.packages = packages;
  }

  enter(unit: string): void {
    this.#watched?.push(unit);
    if (this.#watched || !this.isSelective) this.#units.add(unit);
  }

  watch(call: () => unknown, isPredicate: boolean): unknown {
    const entered: string[] = [];
    this.#watched = entered;
    try {
      return call();
    } finally {
      this.#watched = undefined;
      if (isPredicate && entered[0] !== undefined) this.#predicates.add(entered[0]);
    }
  }

  /** Replaces the caller's principal or user ID by somebody else's. */
  another(value: unknown): unknown {
    const [caller, other] = this.callers;
    if (value === caller) return other;
    return typeof value === "string" && value === userOf(caller) ? (userOf(other) ?? value) : value;
  }

  /** Ending a loop from inside is much cheaper than a timeout and a new thread. */
  iterate(): void {
    if (++this.#iterations > this.iterationsMax) throw new Error("the handler does not leave a loop");
  }

  /** Since the previous call. */
  take(): Coverage {
    const coverage = { units: [...this.#units], predicates: [...this.#predicates], iterations: this.#iterations };
    this.#units.clear();
    this.#predicates.clear();
    this.#iterations = 0;
    return coverage;
  }
}
