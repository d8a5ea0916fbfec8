/** Judges the results in which one mutant differs from the honest handlers. */
import { type Execution, HANGS_MAX, recordOf } from "../cases/jobs.ts";
import { harmOf, isOtherRefusal } from "../cases/judging.ts";
import { isOtherDraw } from "../cases/random-fields.ts";
import type { HonestCase, MutantFate, MutantReport } from "../cases/types.ts";
import { type Attack, Counter } from "../findings/tallies.ts";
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
    const harm = harmOf(honest.record, record);
    if (harm === undefined || harm === "access") return;
    const { file, line, what } = this.#mutant;
    const kind = { operation: honest.operation, behaviour: "mutant", what: `${file}:${line} ${what}` };
    const outcome = attack.judge.judgeForgery(record, honest.job.overlay, harm);
    if (outcome === "schema-only") attack.stoppedBySchema.add(kind, harm);
    else if (outcome.pass && isOtherDraw(attack.application, honest, record, attack.world)) return;
    else if (outcome.pass && isOtherRefusal(honest.record, record)) {
      attack.otherTrueRefusals++;
      return;
    } else {
      if (outcome.pass) this.#accepting.add(honest.operation);
      this.#counter.add(harm, outcome);
      attack.survivors.add(kind, harm, outcome, honest.record, record);
    }
    this.#judged++;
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
