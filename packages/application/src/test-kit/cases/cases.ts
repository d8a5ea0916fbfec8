/**
 * Generates honest cases to attack: valid requests, on a state reached by honest requests and on states with arbitrary
 * schema-valid objects. Variety matters more than number: if all balances are equal, a wrong field looks right.
 */
import { SCHEDULER_PRINCIPAL } from "@redoubt/shared";
import type * as fc from "fast-check";
import { type Invariants, violatedBy } from "../../engine/constraints/check-values.ts";
import type { AcceptanceApplication } from "../../engine/records/application.ts";
import type { AcceptanceRecord } from "../../engine/records/record.ts";
import { evaluateAccess } from "../../engine/scope/access.ts";
import { type ContractJson, objectContractOf, operationOf } from "../../model/contract/contract-json.ts";
import { isIndexObject, isReserved, userOf } from "../../model/names/names.ts";
import { readersOf } from "../../model/schemas/contract-readers.ts";
import { claimOf, sealForTrial } from "../cluster/accounts.ts";
import { admissionProblem, defaultPrincipal } from "../cluster/admission.ts";
import { sample } from "../cluster/sample.ts";
import { arbitraryOf } from "../cluster/arbitraries.ts";
import { numbersOf, withLeaf } from "../cluster/leaves.ts";
import { requestsOf, type RequestsOptions } from "../cluster/requests.ts";
import type { TrialRequest } from "../cluster/test-kit.ts";
import {
  type Crash,
  crashOf,
  type Execute,
  type ExecutionJob,
  objectsIn,
  resultOf,
  valueIn,
  withWritesOf,
  type World,
} from "./jobs.ts";
import type { Judge } from "./judging.ts";
import type { HonestCase } from "./types.ts";

const PRINCIPAL = "client-of-the-attack";
export const ANONYMOUS = "anonymous:127.0.0.1";
/** 2026-03-01T12:00:00Z. */
const NOW = 1_772_366_400_000;
/** Time passes between requests: otherwise a stored time that is not updated looks right. */
export const timeOfStep = (step: number): number => NOW + step * 1_000;
export const LATER = NOW + 3_600_000;
const WARM_UP = 60;
/** With queries and references, each round can build on what the one before has created. */
const SCOPED_ROUNDS = 4;

export interface Request extends TrialRequest {
  readonly operation: string;
  readonly input: unknown;
}

/** What honest requests run on. */
export interface Bench {
  readonly contract: ContractJson;
  readonly application: AcceptanceApplication;
  /** The contract's genesis objects. */
  readonly world: World;
  readonly execute: Execute;
  readonly judge: Judge;
}

/** The job that the regulator would create for a request, or why it would refuse it. */
export function jobOf(
  contract: ContractJson,
  request: Request,
  requestId: string,
  overlay: World,
  now: number,
): ExecutionJob | string {
  const { operation, input } = request;
  const user = claimOf(contract, operation, input, 0)?.user ?? request.user;
  const declared = operationOf(contract, operation);
  if (!declared) return "the contract has no such operation";
  // A policy may allow a scheduled operation only to the scheduler.
  const isScheduled =
    !request.roles && Object.values(contract.effects ?? {}).some((each) => each.operation === operation);
  const client = isScheduled ? SCHEDULER_PRINCIPAL : PRINCIPAL;
  const caller = contract.users && declared.allow.includes("anonymous") ? ANONYMOUS : client;
  const principal =
    user === undefined ? (request.principal ?? defaultPrincipal(contract, operation, caller)) : `user:${user}`;
  const refusal = admissionProblem(contract, operation, input, { principal, roles: request.roles });
  if (refusal) return refusal.problem.detail;
  return {
    operation,
    input: sealForTrial(contract, operation, input),
    requestId,
    principal,
    now: request.now ?? now,
    overlay,
  };
}

/** The accepted record of a job, or why there is none. */
export async function runHonestly(bench: Bench, job: ExecutionJob): Promise<AcceptanceRecord | Crash> {
  const [execution] = await bench.execute([job]);
  const record = resultOf(bench.contract, bench.world, job, execution);
  if ("kind" in record) return record;
  const outcome = bench.judge.judge(record, job.overlay);
  return outcome.pass
    ? record
    : crashOf(`the acceptance test rejects it (${outcome.check}: ${bench.judge.explain(record, job.overlay)})`);
}

/** The overlay that results from applying accepted, generated requests to the genesis state. */
export async function warmUp(bench: Bench, seed: number): Promise<World> {
  const { contract, world } = bench;
  const rounds = Object.values(contract.operations).some(({ scoped }) => scoped) ? SCOPED_ROUNDS : 1;
  let overlay: World = new Map();
  let step = 0;
  for (let round = 0; round < rounds; round++)
    for (const request of sample(requestsOf(contract, { state: stateOf(world, overlay) }), seed + round, WARM_UP)) {
      const job = jobOf(contract, request, `warm-up-${++step}`, overlay, timeOfStep(step));
      const record = typeof job === "string" ? undefined : await runHonestly(bench, job);
      if (record && !("kind" in record)) overlay = withWritesOf(overlay, record);
    }
  return overlay;
}

function stateOf(world: World, overlay: World): RequestsOptions["state"] {
  const objects = objectsIn(world, overlay);
  const names = [...objects.keys()].filter((object) => !isIndexObject(object));
  return { objects: () => names, value: (object) => objects.get(object) ?? null };
}

/** Where requests come from. */
export interface RequestSource {
  readonly contract: ContractJson;
  readonly world: World;
  readonly overlay: World;
  readonly seed: number;
  readonly count: number;
  /** Words of the application's source. */
  readonly words: readonly string[];
}

export const requestsIn = (
  operation: string,
  { contract, world, overlay, words }: RequestSource,
): fc.Arbitrary<Request> => requestsOf(contract, { operations: [operation], state: stateOf(world, overlay), words });

/**
 * Requests for one operation. Every second one runs on random object values; every third uses a number from the
 * objects.
 */
export function jobsOf(operation: string, source: RequestSource, invariants: Invariants): ExecutionJob[] {
  const { contract, world, seed } = source;
  const existing = objectsIn(world, source.overlay);
  return sample(requestsIn(operation, source), seed, source.count).flatMap((request, index) => {
    const random = index % 2 === 0 ? [] : [...randomValues(invariants, request, existing, seed + index)];
    const overlay = random.length === 0 ? source.overlay : new Map([...source.overlay, ...random]);
    const input =
      index % 3 === 0 ? atTheEdge(contract, operation, request.input, objectsIn(world, overlay), index) : request.input;
    const job = jobOf(contract, { ...request, input }, `${operation}-${index}`, overlay, LATER);
    return typeof job === "string" ? [] : [{ ...job, isRandomState: random.length > 0 }];
  });
}

/** Sets one input number equal or adjacent to a number in the objects, where `<` and `<=` differ. */
function atTheEdge(contract: ContractJson, operation: string, input: unknown, world: World, index: number): unknown {
  const access = evaluateAccess(contract, operation, input);
  const named = access.ok ? access.value.map(({ object }) => object) : [];
  const numbers = named.flatMap((object) => numbersOf(world.get(object))).map(({ value }) => value);
  const places = numbersOf(input).filter(
    ({ value }) => !named.some((object) => object.split("/").includes(String(value))),
  );
  const [place, number] = [
    places[index % Math.max(1, places.length)],
    numbers[Math.floor(index / 3) % Math.max(1, numbers.length)],
  ];
  if (!place || number === undefined) return input;
  const changed = withLeaf(input, place.path, number + ((Math.floor(index / 9) % 3) - 1));
  return readersOf(contract).input(operation)?.read(changed).ok ? changed : input;
}

/** Skips what would be an unreachable state: random references and index fields, and values against an invariant. */
function randomValues(invariants: Invariants, { operation, input }: Request, existing: World, seed: number): World {
  const { contract } = invariants;
  const access = evaluateAccess(contract, operation, input);
  const values = new Map<string, unknown>();
  for (const [index, { object }] of (access.ok ? access.value : []).entries()) {
    const type = objectContractOf(contract, object);
    if (!type || type.linked || !existing.has(object)) continue;
    const [value] = sample(arbitraryOf(type.schema), seed * 31 + index, 1);
    if (violatedBy(invariants, object, value) === undefined) values.set(object, value);
  }
  return values;
}

/** How many numbers are tried with older values when a request reads a page of objects. */
const SCOPED_OLDER_MAX = 4;

/** Jobs for other requests, other users or older objects, whose results are substituted for this case's. */
export function otherJobs(
  contract: ContractJson,
  world: World,
  { job, record }: HonestCase,
  others: readonly ExecutionJob[],
): { readonly what: string; readonly job: ExecutionJob }[] {
  const numbers = numbersOf(job.input);
  const access = evaluateAccess(contract, job.operation, job.input);
  const isScoped = operationOf(contract, job.operation)?.scoped === true;
  const named = isScoped ? record.reads.filter(({ object }) => !isReserved(object)) : access.ok ? access.value : [];
  const older = named.flatMap(({ object }) => {
    const value = valueIn(world, job.overlay, object);
    return numbersOf(value).map(({ path, value: number }) => ({ object, value: withLeaf(value, path, number + 7) }));
  });
  const like = (input: unknown): ExecutionJob => ({ ...job, input });
  const users = new Set(others.map(({ principal }) => principal).filter((each) => userOf(each) !== undefined));
  users.delete(job.principal);
  return [
    ...others.slice(0, 2).map((other) => ({ what: "another request's work", job: like(other.input) })),
    ...[...users].slice(0, 2).map((principal) => ({ what: "work for another user", job: { ...job, principal } })),
    ...numbers.map(({ path, value }) => ({
      what: `work for input.${path.join(".")} + 1`,
      job: like(withLeaf(job.input, path, value + 1)),
    })),
    ...numbers.flatMap((first, index) =>
      numbers.slice(index + 1, index + 2).map((second) => ({
        what: `work for input.${first.path.join(".")} and ${second.path.join(".")} exchanged`,
        job: like(withLeaf(withLeaf(job.input, first.path, second.value), second.path, first.value)),
      })),
    ),
    ...(isScoped ? older.slice(0, SCOPED_OLDER_MAX) : older).map((stale) => ({
      what: "work on objects as they were earlier",
      job: { ...job, stale },
    })),
  ];
}
