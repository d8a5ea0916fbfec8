/**
 * Runs every honest request on every source mutant of the handlers. The acceptance test must reject any result that
 * differs.
 */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import type { Attack } from "./attack.ts";
import { type Execution, recordOf } from "./jobs.ts";
import { harmOf, isOtherRefusal } from "./judging.ts";
import type { Mutant } from "./mutants.ts";
import { mutantsOf } from "./mutants.ts";
import { Counter } from "./tallies.ts";
import type { Threads } from "./threads.ts";
import type { HonestCase, MutantFate, MutantReport } from "./types.ts";

export async function attackWithMutants(attack: Attack, folder: string, threads: Threads): Promise<MutantReport[]> {
  const mutants = mutantsOf(await sourcesOf(folder));
  const cases = casesForMutants(attack);
  const jobs = cases.map(({ job }) => job);
  const honest = (await attack.execute(jobs)).map((execution) => JSON.stringify(execution));
  const reports: MutantReport[] = [];
  for (const [index, mutant] of mutants.entries()) {
    if (index % 25 === 0) attack.onProgress(`mutant ${index + 1} of ${mutants.length}`);
    const executions = await threads.run(jobs, { file: mutant.file, text: mutant.text });
    const differing = cases.flatMap((each, at) =>
      JSON.stringify(executions?.[at]) === honest[at] ? [] : [[each, executions?.[at]] as const],
    );
    if (executions) reports.push(judgeMutant(attack, mutant, differing));
  }
  return reports;
}

/** A request with queries and indexes costs many times as much as a plain one, and each mutant repeats it. */
const SCOPED_CASES_MAX = 20;

function casesForMutants(attack: Attack): HonestCase[] {
  return Object.values(attack.contract.operations).flatMap(({ name, scoped }) => {
    const cases = attack.cases.filter((honest) => honest.operation === name && runsHandler(attack, honest));
    const stride = scoped ? Math.ceil(cases.length / SCOPED_CASES_MAX) : 1;
    return cases.filter((_, at) => at % stride === 0);
  });
}

/** A derived refusal, or a derived reply without a handler, is the same whatever execution.ts holds. */
function runsHandler({ contract }: Attack, { operation, record }: HonestCase): boolean {
  const { derived, readOnly } = contract.operations[operation] ?? {};
  return !derived || (!readOnly && record.reply.status === 200);
}

/** execution.ts and what it imports from its folder at run time, except the contract. */
export async function sourcesOf(folder: string): Promise<Record<string, string>> {
  const sources: Record<string, string> = {};
  const read = async (file: string): Promise<void> => {
    if (file in sources || file === "contract.ts" || file.startsWith("..")) return;
    const text = await readFile(join(folder, file), "utf8");
    sources[file] = text;
    for (const [, path = ""] of text.matchAll(
      /^\s*(?:import|export)\s+(?!type\b)[^;]*?from\s+["'](\.[^"']+\.ts)["']/gm,
    ))
      await read(relative(folder, join(folder, dirname(file), path)));
  };
  if (existsSync(join(folder, "execution.ts"))) await read("execution.ts");
  return sources;
}

const WORDS_MAX = 200;

/** Identifiers in the sources, for requests to try where any key is allowed. */
export function wordsOf(sources: Readonly<Record<string, string>>): string[] {
  const words = Object.values(sources).flatMap(
    (text) => text.replace(/\/\*[\s\S]*?\*\/|\/\/.*/g, "").match(/\b[a-z][A-Za-z0-9]{2,30}\b/g) ?? [],
  );
  return [...new Set(words)].slice(0, WORDS_MAX);
}

function judgeMutant(
  attack: Attack,
  mutant: Mutant,
  differing: readonly (readonly [HonestCase, Execution | undefined])[],
): MutantReport {
  const counter = new Counter();
  const { file, line, what } = mutant;
  const name = `${file}:${line} ${what}`;
  let differs = 0;
  let ended = 0;
  let accepted = 0;
  for (const [honest, execution] of differing) {
    const record = recordOf(attack.contract, attack.world, honest.job, execution);
    if (typeof record === "string") {
      ended++;
      continue;
    }
    const harm = harmOf(honest.record, record);
    if (harm === undefined || harm === "access") continue;
    differs++;
    const outcome = attack.judge.judgeForgery(record, honest.job.overlay, harm);
    if (outcome === "schema-only") {
      attack.stoppedBySchema.add(kindOf(honest, name), harm);
      continue;
    }
    if (outcome.pass && isOtherRefusal(honest.record, record)) {
      attack.otherTrueRefusals++;
      differs--;
      continue;
    }
    if (outcome.pass) accepted++;
    counter.add(harm, outcome);
    attack.survivors.add(kindOf(honest, name), harm, outcome, honest.record, record);
  }
  const fate = fateOf(differs, ended, accepted);
  return { file, line, what, fate, state: counter.of("state"), reply: counter.of("reply"), caughtBy: counter.caughtBy };
}

const kindOf = ({ operation }: HonestCase, what: string) => ({ operation, behaviour: "mutant", what });

function fateOf(differs: number, ended: number, accepted: number): MutantFate {
  if (accepted > 0) return "survived";
  if (differs > 0) return "caught";
  return ended > 0 ? "crashed" : "equivalent";
}
