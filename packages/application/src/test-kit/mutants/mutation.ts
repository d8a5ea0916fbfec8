/**
 * Runs each source mutant of the handlers on the honest requests of the operations that reach it. The acceptance test
 * must reject any result that differs.
 */
import { type Execution, resultText } from "../cases/jobs.ts";
import { contentOf, onePer, shapeOf } from "../cases/samples.ts";
import type { HonestCase, MutantReport } from "../cases/types.ts";
import type { Attack } from "../findings/tallies.ts";
import { type Mutant, mutate } from "../instrumentation/mutants.ts";
import { iterationsLimit } from "../instrumentation/probes.ts";
import type { Threads } from "../threads/threads.ts";
import type { Variant } from "../threads/worker-entry.ts";
import { MutantTrial } from "./mutant-trial.ts";
import { built, probedCode, sourcesOf } from "./sources.ts";

interface ProbedCase {
  readonly honest: HonestCase;
  /** As JSON. */
  readonly result: string;
}

/** An operation with a handler. */
interface Target {
  /** One case for each path through the handlers. Most mutants show what they do on these. */
  readonly first: readonly ProbedCase[];
  readonly others: readonly ProbedCase[];
  /** The functions that its cases run, or that run while the handlers are loaded. Undefined if that is not known. */
  readonly units: ReadonlySet<string> | undefined;
  readonly iterationsMax: number;
  readonly isDetermined: boolean;
  readonly isCostly: boolean;
}

export async function attackWithMutants(attack: Attack, folder: string, threads: Threads): Promise<MutantReport[]> {
  const sources = await sourcesOf(folder, "execution.ts");
  if (Object.keys(sources).length === 0) return [];
  const files = mutate(sources);
  const probed = await probedCode(threads, "execution.ts", files);
  const targets: Target[] = [];
  for (const cases of casesForMutants(attack)) targets.push(await targetOf(threads, probed, cases));
  targets.sort((first, second) => Number(first.isDetermined) - Number(second.isDetermined));
  attack.onProgress(`trying ${files.flatMap(({ mutants }) => mutants).length} mutants`);
  const reports = new Map<Mutant, MutantReport>();
  for (const { mutants, instrumented } of files)
    for (const unit of new Set(mutants.map((mutant) => instrumented.unitOf(mutant)))) {
      const reaching = targets.filter(({ units }) => !unit || !units || units.has(unit.name));
      const iterationsMax = Math.max(...reaching.map((target) => target.iterationsMax));
      const own = mutants.filter((mutant) => instrumented.unitOf(mutant) === unit);
      for await (const [mutant, code, position] of built(threads, "execution.ts", instrumented, own))
        reports.set(
          mutant,
          await tryMutant(
            new MutantTrial(attack, mutant),
            threads,
            { code, mutant: position, iterationsMax },
            reaching,
          ),
        );
      attack.survivors.publish();
    }
  return files.flatMap(({ mutants }) => mutants.flatMap((mutant) => reports.get(mutant) ?? []));
}

/** With this many loop iterations in a request, as in a hash function, a mutant that was caught gets no further cases. */
const COSTLY_ITERATIONS = 1_000;

/** The handlers are loaded anew, so that a value that another operation has cached hides no function. */
async function targetOf(threads: Threads, code: string, cases: readonly HonestCase[]): Promise<Target> {
  const jobs = cases.map(({ job }) => job);
  const executions = await threads.run(jobs, { code });
  const covered = executions.flatMap((each) => (each.kind === "done" && each.coverage) || []);
  const isKnown = covered.length === cases.length;
  const iterations = Math.max(...covered.map((each) => each.iterations));
  const probed = executions.map((each, at) => ({ honest: cases[at] as HonestCase, result: resultText(each) }));
  const pathOf = ({ honest }: ProbedCase, at: number): string => JSON.stringify([shapeOf(honest), covered[at]]);
  const first = onePer(probed, pathOf);
  return {
    first,
    others: probed.filter((each) => !first.includes(each)),
    isCostly: iterations > COSTLY_ITERATIONS,
    units: isKnown ? new Set(covered.flatMap(({ units }) => units)) : undefined,
    iterationsMax: isKnown ? iterationsLimit(iterations) : Infinity,
    isDetermined: cases.every(({ isDetermined }) => isDetermined),
  };
}

async function tryMutant(
  trial: MutantTrial,
  threads: Threads,
  variant: Variant,
  targets: readonly Target[],
): Promise<MutantReport> {
  for (const { first, others, isDetermined, isCostly } of targets) {
    const judgedBefore = trial.judged;
    for (const cases of [first, others]) {
      if (!cases[0] || trial.keepsHanging || trial.hasSurvived(cases[0].honest.operation)) break;
      if (isDetermined ? trial.judged > 0 : isCostly && trial.judged > judgedBefore) break;
      const executions = await threads.run(
        cases.map(({ honest }) => honest.job),
        variant,
      );
      for (const [at, { honest, result }] of cases.entries()) {
        const execution = executions[at] as Execution;
        if (resultText(execution) !== result) trial.judge(honest, execution);
      }
    }
  }
  return trial.report();
}

/** A request with queries and indexes costs many times as much as a plain one, and each mutant repeats it. */
const SCOPED_CASES_MAX = 20;

function casesForMutants(attack: Attack): HonestCase[][] {
  return Object.values(attack.contract.operations).flatMap(({ name, scoped }) => {
    const cases = attack.cases.filter((honest) => honest.operation === name && runsHandler(attack, honest));
    const stride = scoped ? Math.ceil(cases.length / SCOPED_CASES_MAX) : 1;
    return cases.length === 0
      ? []
      : [
          onePer(
            cases.filter((_, at) => at % stride === 0),
            contentOf,
          ),
        ];
  });
}

/** A derived refusal, or a derived reply without a handler, is the same whatever execution.ts holds. */
function runsHandler({ contract }: Attack, { operation, record }: HonestCase): boolean {
  const { derived, readOnly } = contract.operations[operation] ?? {};
  return !derived || (!readOnly && record.reply.status === 200);
}
