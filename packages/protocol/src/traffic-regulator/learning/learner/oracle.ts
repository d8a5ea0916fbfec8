/**
 * The learner's only way to find anything out. The learner is a generator: it yields a probe, and its driver resumes it
 * with the answer. So it needs no clock and no I/O, and the driver decides when each probe runs.
 */
import { canonicalJson } from "@redoubt/shared";

export interface Probe {
  readonly principal: string;
  readonly inputText: string;
}

/**
 * `fails`: in the way the attack did, on two execution servers. `throws`: the handler threw on two,
 * which the attack did not. `passes` and `refused`: the acceptance test accepted a
 * successful reply or a refusal. `invalid`: the contract forbids the input, so nothing ran.
 */
export type Answer = "fails" | "throws" | "passes" | "refused" | "invalid" | "unknown";

export const isBroken = (answer: Answer): boolean => answer === "fails" || answer === "throws";

export type Probing<Result> = Generator<Probe, Result, Answer>;

/** Shadow runs for reducing and generalising one attack. @limit Learning */
const EXPLORING_RUNS_MAX = 140;
/** Shadow runs for the well-known relatives of one attack's tokens. @limit Learning */
const RELATIVES_RUNS_MAX = 200;
/** Shadow runs for one attack apart from those for relatives, including those that confirm its signature. @limit Learning */
const RUNS_MAX = 260;
const PROBES_MAX = 900;
const REMEMBERED_LENGTH_MAX = 4_096;

export class Oracle {
  readonly #attacker: string;
  readonly #answers = new Map<string, Answer>();
  readonly #runs = { attack: 0, relatives: 0 };
  #probes = 0;

  constructor(attacker: string) {
    this.#attacker = attacker;
  }

  /** Asks as the attacker. Beyond the budget every answer is `unknown`, which only makes a signature narrower. */
  *ask(input: unknown): Probing<Answer> {
    return yield* this.#probe(input, this.#attacker, EXPLORING_RUNS_MAX);
  }

  *fails(input: unknown): Probing<boolean> {
    return (yield* this.ask(input)) === "fails";
  }

  /** Also true if the handler throws. Such a request is never served either, and costs an execution server. */
  *breaks(input: unknown): Probing<boolean> {
    return isBroken(yield* this.ask(input));
  }

  /** Has its own budget, so that a long list of keywords leaves enough for the rest. */
  *askAboutRelative(input: unknown): Probing<Answer> {
    return yield* this.#probe(input, this.#attacker, RELATIVES_RUNS_MAX, "relatives");
  }

  *askAs(principal: string, input: unknown): Probing<Answer> {
    return yield* this.#probe(input, principal, RUNS_MAX);
  }

  *#probe(
    input: unknown,
    principal: string,
    runsMax: number,
    budget: "attack" | "relatives" = "attack",
  ): Probing<Answer> {
    if (this.#runs[budget] + 2 > runsMax || this.#probes >= PROBES_MAX) return "unknown";
    const inputText = canonicalJson(input);
    const key = `${principal} ${inputText}`;
    const known = this.#answers.get(key);
    if (known) return known;
    this.#probes++;
    const answer = yield { principal, inputText };
    if (answer !== "invalid") this.#runs[budget] += isBroken(answer) ? 2 : 1;
    if (key.length <= REMEMBERED_LENGTH_MAX) this.#answers.set(key, answer);
    return answer;
  }
}
