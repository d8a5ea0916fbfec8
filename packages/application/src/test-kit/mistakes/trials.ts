/**
 * Chooses the requests on which mutants of acceptance.ts run: honest ones, and the same as other users and tenants would
 * send them. Each mutant repeats them, so only one of those in the same situation is kept.
 */
import { anonymousAddressOf, isSystemPrincipal } from "@redoubt/shared";
import type { AcceptanceRecord } from "../../engine/records/record.ts";
import { type ContractJson, objectContractOf } from "../../model/contract/contract-json.ts";
import { isReserved, typeOfObject, userOf } from "../../model/names/names.ts";
import { ownField } from "../../model/values/json-values.ts";
import { type Execute, type ExecutionJob, resultOf, resultText } from "../cases/jobs.ts";
import { onePer, shapeOf } from "../cases/samples.ts";
import { leavesOf, pathText } from "../cluster/leaves.ts";
import type { Attack } from "../findings/tallies.ts";
import { repeaterOf } from "../forgeries/other-callers.ts";
import type { Coverage } from "../instrumentation/probes.ts";

/** A request, and what the unmutated code makes of it. */
interface Attempt {
  readonly job: ExecutionJob;
  readonly record: AcceptanceRecord;
  readonly coverage: Coverage;
}

export interface Trial extends Attempt {
  /** The same request by somebody else, for whom it succeeds. */
  readonly owner: Attempt | undefined;
}

/** For each operation, and for successes and refusals each: the honest requests that are repeated as other callers. */
const ORIGINS_MAX = 10;
/** For each operation. A refusal is much cheaper to run, and a missing check shows in few of them. */
const SUCCESSES_MAX = 16;
const REFUSALS_MAX = 60;

export const succeeds = ({ record }: Pick<Attempt, "record">): boolean => record.reply.status === 200;

/** Not the scheduler, and not anonymous. */
export const isPerson = (principal: string): boolean =>
  !isSystemPrincipal(principal) && anonymousAddressOf(principal) === undefined;

/** The forms in which a caller is stored. */
export const idsOf = (principal: string): string[] => [principal, userOf(principal) ?? principal];

/** @param execute runs acceptance.ts with its probes */
export async function trialsOf(attack: Attack, operations: readonly string[], execute: Execute): Promise<Trial[]> {
  const { contract } = attack;
  const repeatsFor = repeaterOf(attack);
  const trials: Trial[] = [];
  for (const name of operations) {
    const cases = attack.cases.filter(({ operation }) => operation === name);
    const origins = varied(cases, ({ record }) => situationOf(contract, record), ORIGINS_MAX, ORIGINS_MAX);
    const all: Trial[] = [];
    for (const [index, origin] of origins.entries()) {
      const jobs = [origin.job, ...repeatsFor(origin, index).map(({ job }) => job)];
      all.push(...withOwners(await attemptsOf(attack, jobs, execute), origin.job));
    }
    const keyOf = ({ record, coverage, owner }: Trial): string =>
      JSON.stringify([situationOf(contract, record), coverage.units, owner && shapeOf(owner)]);
    trials.push(...varied(all, keyOf, SUCCESSES_MAX, REFUSALS_MAX));
  }
  return trials;
}

/** Leaves out those that fail, or that a second check stops, even without a mutant. */
async function attemptsOf(attack: Attack, jobs: readonly ExecutionJob[], execute: Execute): Promise<Attempt[]> {
  const { contract, world, judge } = attack;
  const callers = [...new Set(jobs.map(({ principal }) => principal))].filter(isPerson);
  return (await execute(jobs)).flatMap((execution, at) => {
    const job = jobs[at] as ExecutionJob;
    const record = resultOf(contract, world, job, execution);
    if ("kind" in record || execution.kind !== "done" || !execution.coverage) return [];
    if (succeeds({ record }) && !judge.judge(record, job.overlay).pass) return [];
    // A mistake is likeliest to take an ID that the request has read.
    const read = JSON.stringify(record.reads.filter(({ object }) => !isReserved(object)));
    const others = callers.filter((principal) => principal !== job.principal);
    const another = others.find((principal) => read.includes(userOf(principal) ?? principal)) ?? others.at(-1);
    return { job: { ...job, honestResult: resultText(execution), another }, record, coverage: execution.coverage };
  });
}

/** Of several callers who succeed, the owner is the one who changes most: the others may be ignored silently. */
function withOwners(attempts: readonly Attempt[], origin: ExecutionJob): Trial[] {
  const successes = attempts
    .filter(succeeds)
    .sort((first, second) => second.record.writes.length - first.record.writes.length);
  return attempts.map((attempt) => {
    const others = successes.filter(({ job }) => job.principal !== attempt.job.principal);
    const sending = (input: unknown): Attempt | undefined => others.find(({ job }) => job.input === input);
    return { ...attempt, owner: sending(attempt.job.input) ?? sending(origin.input) };
  });
}

/** One item for each key. If those are too many, every refusal and set of changed fields still has one. */
function varied<Item extends Pick<Attempt, "record">>(
  items: readonly Item[],
  keyOf: (item: Item) => string,
  successesMax: number,
  refusalsMax: number,
): Item[] {
  const some = (own: readonly Item[], countMax: number): Item[] => {
    const distinct = onePer(own, (item) => shapeOf(item) + keyOf(item));
    const stride = Math.ceil(distinct.length / countMax);
    return [...new Set([...onePer(distinct, shapeOf), ...distinct.filter((_, at) => at % stride === 0)])];
  };
  const refusals = items.filter((item) => !succeeds(item));
  return [...some(items.filter(succeeds), successesMax), ...some(refusals, refusalsMax)];
}

/**
 * What access checks usually depend on: which objects exist, their roles and states, and which of their fields equal the
 * caller, a field of the input or an earlier field.
 */
function situationOf(contract: ContractJson, { principal, input, reads }: AcceptanceRecord): string {
  const known = new Map<unknown, string>(leavesOf(input).map(({ path, value }) => [value, pathText(path)]));
  for (const id of idsOf(principal)) known.set(id, "$caller");
  const objects = reads.flatMap(({ object, value }) => {
    if (isReserved(object)) return [];
    const type = typeOfObject(object);
    const schemas = objectContractOf(contract, object)?.schema.properties;
    const fields = leavesOf(value).map(({ path, value: leaf }) => {
      if (typeof leaf === "number") return Math.sign(leaf);
      if (typeof leaf !== "string" || ownField(ownField(schemas, String(path[0])), "enum")) return leaf;
      if (!known.has(leaf)) known.set(leaf, `${type}.${pathText(path)}`);
      return known.get(leaf);
    });
    return JSON.stringify([type, fields]);
  });
  return [...new Set(objects)].join();
}
