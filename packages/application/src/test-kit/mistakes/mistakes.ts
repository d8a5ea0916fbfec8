/**
 * Plants mistakes in the code that is written once: guards, refusals, `change` functions and their helpers. Testers run
 * the same code, so each wrong result must be stopped by a policy, an invariant, `accept` or a schema.
 */
import { isDuplicate } from "@redoubt/shared";
import { derivesRefusals } from "../../engine/acceptance/derived.ts";
import { isReserved } from "../../model/names/names.ts";
import { type Execution, resultOf } from "../cases/jobs.ts";
import type { AcceptanceMutantReport, MistakeHarm, MutantFate, PassedMistake } from "../cases/types.ts";
import type { Attack } from "../findings/tallies.ts";
import { type Mutant, mutate } from "../instrumentation/mutants.ts";
import { iterationsLimit } from "../instrumentation/probes.ts";
import { built, probedCode, sourcesOf } from "../mutants/sources.ts";
import type { Threads } from "../threads/threads.ts";
import { ACCESS_MUTATORS } from "./access-mutators.ts";
import { HarmFinder } from "./harm.ts";
import { type Trial, trialsOf } from "./trials.ts";

const ENTRY = "acceptance.ts";

export async function attackWithMistakes(
  attack: Attack,
  folder: string,
  threads: Threads,
): Promise<AcceptanceMutantReport[]> {
  const operations = operationsWithLogic(attack);
  if (operations.length === 0) return [];
  attack.onProgress("planting mistakes in guards, refusals and changes");
  const files = mutate(await sourcesOf(folder, ENTRY), ACCESS_MUTATORS);
  const code = await probedCode(threads, "execution.ts", []);
  const probed = { code, acceptance: await probedCode(threads, ENTRY, files) };
  const trials = await trialsOf(attack, operations, (jobs) => threads.run(jobs, probed));
  const finder = new HarmFinder(attack, trials);
  const predicates = new Set(trials.flatMap(({ coverage }) => coverage.predicates));
  const reports = new Map<Mutant, AcceptanceMutantReport>();
  for (const { mutants, instrumented } of files)
    for (const unit of new Set(mutants.flatMap((mutant) => instrumented.unitOf(mutant) ?? []))) {
      const reaching = trials.filter(({ coverage }) => coverage.units.includes(unit.name));
      if (reaching.length === 0) continue;
      const jobs = reaching.map(({ job }) => job);
      const iterationsMax = iterationsLimit(Math.max(...reaching.map(({ coverage }) => coverage.iterations)));
      const own = mutants.filter(
        (mutant) => instrumented.unitOf(mutant) === unit && (!mutant.needsPredicate || predicates.has(unit.name)),
      );
      for await (const [mutant, acceptance, position] of built(threads, ENTRY, instrumented, own)) {
        const executions = await threads.run(jobs, { code, acceptance, mutant: position, iterationsMax });
        const { file, line, what } = mutant;
        reports.set(mutant, { file, line, what, ...verdictOf(attack, finder, reaching, executions) });
      }
    }
  return files.flatMap(({ mutants }) => mutants.flatMap((mutant) => reports.get(mutant) ?? []));
}

function operationsWithLogic({ contract, application }: Attack): string[] {
  return Object.values(contract.operations).flatMap((operation) => {
    const { name, preconditions = [] } = operation;
    const { change, refusals = {} } = application.routines.get(name) ?? {};
    const hasLogic = change || Object.keys(refusals).length > 0 || preconditions.some((each) => "guard" in each);
    return hasLogic && derivesRefusals(operation) && !isReserved(name) ? [name] : [];
  });
}

/** The worst first. */
const HARMS: readonly MistakeHarm[] = ["change", "impersonation", "read", "value", "refusal"];

function verdictOf(
  { contract, world }: Attack,
  finder: HarmFinder,
  trials: readonly Trial[],
  executions: readonly Execution[],
): Pick<AcceptanceMutantReport, "fate" | "caughtBy" | "passed"> {
  const checks = new Map<string, number>();
  const passed: PassedMistake[] = [];
  let hasCrashed = false;
  for (const [at, execution] of executions.entries()) {
    const trial = trials[at] as Trial;
    const check = stoppingCheck(execution);
    if (check !== undefined) checks.set(check, (checks.get(check) ?? 0) + 1);
    else if (execution.kind !== "done" || execution.outcome?.pass === false) hasCrashed = true;
    else if (execution.outcome) {
      const record = resultOf(contract, world, trial.job, execution);
      const mistake = "kind" in record ? undefined : finder.harmOf(trial, record);
      if (mistake) passed.push(mistake);
    }
  }
  const [worst] = passed.sort((first, second) => HARMS.indexOf(first.harm) - HARMS.indexOf(second.harm));
  const caughtBy = Object.fromEntries(checks);
  // An inverted guard also refuses the owner, which no second check could prevent.
  if (worst && (worst.harm !== "refusal" || checks.size === 0)) return { fate: "survived", caughtBy, passed: worst };
  const fate: MutantFate = checks.size > 0 ? "caught" : hasCrashed ? "crashed" : "equivalent";
  return { fate, caughtBy, passed: null };
}

/** The tester's checks for code that throws. */
const ERRORS: readonly string[] = ["acceptance-error", "missing-evidence"];

/** An execution server checks invariants and unique fields itself, and reports a conflict. */
function stoppingCheck(execution: Execution): string | undefined {
  if (execution.kind === "crashed" && execution.conflict)
    return isDuplicate(execution.conflict) ? "unique" : "invariant";
  const outcome = execution.kind === "done" ? execution.outcome : undefined;
  return outcome?.pass === false && !ERRORS.includes(outcome.check) ? outcome.check : undefined;
}
