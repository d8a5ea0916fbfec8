/**
 * Attacks an application: forges its correct results with every behaviour of the drills and every source mutant of its
 * handlers, and runs each forgery through its acceptance tests. Accepted forgeries are reported with a combinator that
 * would catch them. Mutants of its guards, refusals and `change` functions then test its second checks. This measures
 * the application only; drills and the simulator attack the infrastructure.
 */

import { POLICY_CHECK } from "@redoubt/shared";
import { conflictKey, refusalOnConflict } from "../../engine/constraints/constraints.ts";
import type { AcceptanceRecord } from "../../engine/records/record.ts";
import type { OperationContract } from "../../model/contract/contract-json.ts";
import { isReserved } from "../../model/names/names.ts";
import { normalizedInput } from "../../model/schemas/contract-readers.ts";
import { jsonEqual } from "../../model/values/json-values.ts";
import { useNativeSha256 } from "../../model/values/name-hash.ts";
import { type Bench, jobsOf, warmUp } from "../cases/cases.ts";
import { isDetermined } from "../cases/determined.ts";
import { Forger, withoutIndexes } from "../cases/forger.ts";
import { inThisProcess } from "../cases/in-process.ts";
import { type Execute, type ExecutionJob, resultOf, valueIn } from "../cases/jobs.ts";
import { Judge } from "../cases/judging.ts";
import { type AnyScenarios, playScenarios } from "../cases/scenarios.ts";
import type { AttackReport, Defect, HonestCase, OperationReport, Survivor } from "../cases/types.ts";
import { scenarioJobs } from "../cases/variations.ts";
import { useClusterTimeZoneAndLocale } from "../cluster/env.ts";
import { mustCompile, mustPrepare } from "../cluster/must-compile.ts";
import { sha256 } from "../cluster/stored-state.ts";
import type { ApplicationFiles } from "../cluster/test-kit.ts";
import { type Suggest, suggesterOf } from "../findings/candidates.ts";
import { refusalNameOf } from "../findings/other-candidates.ts";
import { remedyOf } from "../findings/remedies.ts";
import { type Advise, type Attack, SchemaStops, Survivors } from "../findings/tallies.ts";
import { attackWithBehaviours } from "../forgeries/forging.ts";
import { repeatAsOthers } from "../forgeries/other-callers.ts";
import { APPENDED } from "../forgeries/value-forgeries.ts";
import { attackWithMistakes } from "../mistakes/mistakes.ts";
import { attackWithMutants } from "../mutants/mutation.ts";
import { sourcesOf, wordsOf } from "../mutants/sources.ts";
import { Threads } from "../threads/threads.ts";

export interface AttackOptions {
  /** The same seed gives the same requests. Default 1. */
  readonly seed?: number;
  /** Generated requests for each operation, and as many variations of the scenarios. Default 40. */
  readonly cases?: number;
  /** Sequences of requests to start from, for what generated requests do not reach. */
  readonly scenarios?: AnyScenarios;
  /** The application's folder: with it source mutants are made, and handlers run in a thread. */
  readonly folder?: string;
  /** Default true, with a folder. */
  readonly mutants?: boolean;
  readonly onProgress?: (line: string) => void;
  /** Gets each survivor once, as soon as it is known, together with related ones. */
  readonly onSurvivors?: (survivors: readonly Survivor[]) => void;
}

const DEFAULT_CASES = 40;
/** Other conflicts are ordinary answers. */
const MAY_BE_BUGS: readonly string[] = ["predicate", "immutable"];

const countIn = (counts: Map<string, number>, name: string): unknown => counts.set(name, (counts.get(name) ?? 0) + 1);

/** Throws naming every problem of contract and acceptance tests, or a scenario that fails; everything else is in the report. */
export async function attack(files: ApplicationFiles, options: AttackOptions = {}): Promise<AttackReport> {
  useClusterTimeZoneAndLocale();
  useNativeSha256(sha256);
  const contract = mustCompile(files.contract);
  const application = mustPrepare(contract, files.acceptance, files.acceptanceUpgrades);
  const world = new Map(contract.genesis.map(({ object, value }) => [object, value]));
  const threads = options.folder === undefined ? undefined : new Threads(options.folder, contract, world);
  const execute: Execute = threads
    ? (jobs) => threads.run(jobs)
    : inThisProcess(contract, { handlers: files.execution, routines: files.acceptance }, world);
  try {
    const bench = { contract, application, world, execute, judge: new Judge(application, world) };
    return await run(bench, options, threads);
  } finally {
    await threads?.close();
  }
}

async function run(bench: Bench, options: AttackOptions, threads: Threads | undefined): Promise<AttackReport> {
  const { seed = 1, folder, onProgress = () => {}, onSurvivors = () => {} } = options;
  const { contract } = bench;
  const beganAt = performance.now();
  onProgress("running honest requests");
  const { cases, operations, defects } = await honestCases(bench, seed, options);
  const state: Attack = {
    ...bench,
    cases,
    operations,
    survivors: new Survivors(adviserOf(bench, cases, operations), onSurvivors),
    stoppedBySchema: new SchemaStops(),
    onProgress,
    otherTrueRefusals: 0,
  };
  onProgress(`forging ${cases.length} honest records`);
  const behaviours = await attackWithBehaviours(state);
  onProgress("repeating requests as other callers");
  const otherCallers = await repeatAsOthers(state);
  const isMutated = threads && folder !== undefined && options.mutants !== false;
  const mutants = isMutated ? await attackWithMutants(state, folder, threads) : null;
  const acceptanceMutants = isMutated ? await attackWithMistakes(state, folder, threads) : null;
  const tallies = [...behaviours, ...(mutants ?? [])].map((entry) => entry.state);
  const sum = (field: "tried" | "caught"): number => tallies.reduce((total, tally) => total + tally[field], 0);
  const survivors = state.survivors.report();
  return {
    application: contract.name,
    version: contract.version,
    seed,
    operations,
    neverSucceeded: operations.filter(({ succeeded }) => succeeded === 0).map(({ operation }) => operation),
    defects,
    behaviours,
    mutants,
    acceptanceMutants,
    stateChanging: { tried: sum("tried"), caught: sum("caught") },
    survivors,
    stoppedBySchema: state.stoppedBySchema.report(),
    appendableReplies: survivors
      .filter(({ behaviour, what }) => behaviour === "wrong-reply" && what.endsWith(APPENDED))
      .map(({ operation, what }) => ({ operation, field: what.slice(0, -APPENDED.length) })),
    otherCallers,
    otherTrueRefusals: state.otherTrueRefusals,
    seconds: Math.round((performance.now() - beganAt) / 100) / 10,
  };
}

async function honestCases(
  bench: Bench,
  seed: number,
  { cases: count = DEFAULT_CASES, scenarios = {}, folder }: AttackOptions,
): Promise<Findings & { readonly operations: OperationReport[] }> {
  const { contract, world } = bench;
  const played = await playScenarios(bench, scenarios);
  const overlay = await warmUp(bench, seed);
  const words = folder === undefined ? [] : wordsOf(await sourcesOf(folder, "execution.ts"));
  const findings: Findings = { cases: [], defects: [] };
  const operations: OperationReport[] = [];
  const own = Object.values(contract.operations).filter(({ name }) => !isReserved(name));
  for (const [index, operation] of own.entries()) {
    const source = { contract, world, overlay, words, count, seed: seed + index * 1_000 };
    const jobs = [
      ...jobsOf(operation.name, source, bench.application),
      ...scenarioJobs(operation.name, source, played),
    ];
    operations.push(await runOperationJobs(bench, operation, jobs, findings));
  }
  return { ...findings, operations };
}

interface Findings {
  /** The requests whose honest results are accepted. */
  readonly cases: HonestCase[];
  readonly defects: Defect[];
}

function addDefect({ defects }: Findings, job: ExecutionJob, kind: Defect["kind"], detail: string): void {
  const { operation, principal, input, isRandomState } = job;
  const isKnown = defects.some((each) => each.operation === operation && each.kind === kind);
  if (!isKnown && (kind === "violation" || !isRandomState)) defects.push({ operation, kind, principal, input, detail });
}

async function runOperationJobs(
  { contract, application, world, execute, judge }: Bench,
  operation: OperationContract,
  jobs: readonly ExecutionJob[],
  findings: Findings,
): Promise<OperationReport> {
  const { cases } = findings;
  const first = await execute(jobs);
  const refusals = new Map<string, number>();
  const conflicts = new Map<string, number>();
  let [succeeded, crashed, rejected] = [0, 0, 0];
  let crash: OperationReport["crash"] = null;
  let rejection: OperationReport["rejection"] = null;
  for (const [at, job] of jobs.entries()) {
    const record = resultOf(contract, world, job, first[at]);
    if ("kind" in record) {
      const { conflict, message } = record;
      const mapped = conflict && refusalOnConflict(operation, conflict);
      if (mapped !== undefined) countIn(refusals, mapped);
      else if (conflict && !MAY_BE_BUGS.includes(conflict.kind)) countIn(conflicts, conflictKey(conflict));
      else {
        crashed++;
        crash ??= { input: job.input, detail: message };
        if (!conflict) addDefect(findings, job, "thrown", message);
      }
      continue;
    }
    const outcome = judge.judge(record, job.overlay);
    const refusal = refusalNameOf(operation, record);
    if (refusal !== undefined) countIn(refusals, refusal);
    if (outcome.pass) {
      if (outcome.reported) addDefect(findings, job, "violation", outcome.reported.detail);
      const read = (object: string): unknown => valueIn(world, job.overlay, object);
      const view = () => new Forger(application, operation, record, read).viewOf(record);
      const routine = application.routines.get(operation.name);
      cases.push({
        operation: operation.name,
        job,
        record,
        outcome,
        isDetermined: isDetermined(operation, routine, view, record.reply.status),
      });
      if (record.reply.status === 200) succeeded++;
    } else {
      rejected++;
      const { check } = outcome;
      const detail = judge.explain(record, job.overlay);
      rejection ??= { input: job.input, check, detail };
      if (check === POLICY_CHECK) addDefect(findings, job, "violation", detail);
      else addDefect(findings, job, "rejected", `${check}: ${detail}`);
    }
  }
  // The judge has already computed a derived refusal or read a second time.
  const settled = new Set(
    cases.filter(({ isDetermined, record }) => isDetermined && record.writes.length === 0).map(({ job }) => job),
  );
  const unsettled = <Item>(items: readonly Item[]): Item[] =>
    items.filter((_, at) => !settled.has(jobs[at] as ExecutionJob));
  const unstable = !jsonEqual(comparable(unsettled(first)), comparable(await execute(unsettled(jobs))));
  return {
    operation: operation.name,
    cases: jobs.length,
    succeeded,
    refusals: Object.fromEntries(refusals),
    ...(conflicts.size > 0 && { conflicts: Object.fromEntries(conflicts) }),
    crashed,
    crash,
    rejected,
    unstable,
    rejection,
  };
}

const comparable = (executions: readonly unknown[]): unknown => JSON.parse(JSON.stringify(executions)) as unknown;

/** Candidates are prepared only for operations that have survivors. */
function adviserOf(
  { contract, application }: Bench,
  cases: readonly HonestCase[],
  reports: readonly OperationReport[],
): Advise {
  const prepared = new Map<string, Suggest>();
  const asTested = (record: AcceptanceRecord): AcceptanceRecord =>
    withoutIndexes({ ...record, input: normalizedInput(contract, record.operation, record.input) });
  return (name, accepted) => {
    const operation = contract.operations[name] as OperationContract;
    const records = () => cases.filter((entry) => entry.operation === name).map(({ record }) => asTested(record));
    const suggest = prepared.get(name) ?? suggesterOf(contract, operation, records());
    prepared.set(name, suggest);
    const caughtBy = suggest(accepted.map(({ forged }) => asTested(forged)));
    const isUnstable = reports.some((report) => report.operation === name && report.unstable);
    return { caughtBy, ...remedyOf(operation, application.routines.get(name), accepted, isUnstable) };
  };
}
