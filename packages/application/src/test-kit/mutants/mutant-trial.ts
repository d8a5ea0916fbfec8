/** Judges the results in which one mutant differs from the honest handlers. */
import { type Execution, HANGS_MAX, recordOf } from "../cases/jobs.ts";
import { harmOf } from "../cases/judging.ts";
import type { HonestCase, MutantFate, MutantReport } from "../cases/types.ts";
import { type Attack, Counter } from "../findings/tallies.ts";
import { judgeForgery } from "../forgeries/forging.ts";
import type { Mutant } from "../instrumentation/mutants.ts";

export class MutantTrial {
  readonly #attack: Attack;
  readonly #mutant: Mutant;
  readonly #counter = new Counter();
  /** The operations that accepted a wrong result. */
  readonly #accepting = new Set<string>();
  #judged = 0;
  #hasCrashed = false;
  #hangs = 0;

  constructor(attack: Attack, mutant: Mutant) {
    this.#attack = attack;
    this.#mutant = mutant;
  }

  /** How many wrong results were judged. */
  get judged(): number {
    return this.#judged;
  }

  get keepsHanging(): boolean {
    return this.#hangs >= HANGS_MAX;
  }

  /** In every way that the operation allows: unless its reply is derived, other cases may show another harm. */
  hasSurvived(operation: string): boolean {
    return this.#accepting.has(operation) && this.#attack.contract.operations[operation]?.derived === true;
  }

  judge(honest: HonestCase, execution: Execution): void {
    const attack = this.#attack;
    if (execution.kind === "hung") this.#hangs++;
    const record = recordOf(attack.contract, attack.world, honest.job, execution);
    if (typeof record === "string") {
      this.#hasCrashed = true;
      return;
    }
    if (harmOf(honest.record, record) === "access") return;
    const { file, line, what } = this.#mutant;
    const fate = judgeForgery(attack, honest, { record, what: `${file}:${line} ${what}` }, "mutant", this.#counter);
    if (fate === "accepted") this.#accepting.add(honest.operation);
    if (fate) this.#judged++;
  }

  report(): MutantReport {
    const { file, line, what } = this.#mutant;
    const counter = this.#counter;
    const fate = this.#fate();
    return {
      file,
      line,
      what,
      fate,
      state: counter.of("state"),
      reply: counter.of("reply"),
      caughtBy: counter.caughtBy,
    };
  }

  #fate(): MutantFate {
    if (this.#accepting.size > 0) return "survived";
    if (this.#judged > 0) return "caught";
    return this.#hasCrashed ? "crashed" : "equivalent";
  }
}
