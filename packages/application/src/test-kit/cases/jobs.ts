/** An attack job (one request on one state), and the record that testers would build from its result. */
import type { Conflict } from "@redoubt/shared";
import { conflictIn } from "../../authoring/conflict-errors.ts";
import type { AcceptanceOutcome, AcceptanceRecord, OperationResult } from "../../engine/records/record.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { recordOfResult, storedBytes } from "../cluster/stored-state.ts";
import type { Coverage } from "../instrumentation/probes.ts";

/** Values by object name. A state is the genesis objects plus an overlay, in which null means deleted. */
export type World = ReadonlyMap<string, unknown>;

export interface ExecutionJob {
  readonly operation: string;
  /** As the regulator passes it on: without its secrets. */
  readonly input: unknown;
  readonly principal: string;
  readonly now: number;
  /** Also the seed of its ids. */
  readonly requestId: string;
  readonly overlay: World;
  /** The overlay has random values, which no requests may lead to. */
  readonly isRandomState?: boolean;
  /** The handler reads this value instead of the stored one. */
  readonly stale?: { readonly object: string; readonly value: unknown };
  /** For a mutant of acceptance.ts. Its thread judges any result but this one, which is a {@link resultText}. */
  readonly honestResult?: string;
  /** The principal that such a mutant may mistake for the caller. */
  readonly another?: string;
}

export interface Crash {
  readonly kind: "crashed";
  readonly message: string;
  readonly conflict?: Conflict;
}

export function crashOf(error: unknown): Crash {
  const conflict = conflictIn(error);
  return {
    kind: "crashed",
    message: error instanceof Error ? error.message : String(error),
    ...(conflict && { conflict }),
  };
}

export type Execution =
  | {
      readonly kind: "done";
      readonly result: OperationResult;
      readonly coverage?: Coverage;
      /** Of a tester with the same mutant of acceptance.ts. */
      readonly outcome?: AcceptanceOutcome;
    }
  | Crash
  /** Exceeded the limit on time or on loop iterations. */
  | { readonly kind: "hung" };

export const resultText = (execution: Execution): string =>
  execution.kind === "done" ? JSON.stringify(execution.result) : "";

/** After this many jobs of one list did not return, the rest of that list is not tried. */
export const HANGS_MAX = 2;

/** Runs handlers somewhere. */
export type Execute = (jobs: readonly ExecutionJob[]) => Promise<readonly Execution[]>;

export const valueIn = (world: World, overlay: World, object: string): unknown =>
  (overlay.has(object) ? overlay.get(object) : world.get(object)) ?? null;

/** An overlay belongs to one world. */
const existing = new WeakMap<World, World>();

/** The objects that exist. */
export function objectsIn(world: World, overlay: World): World {
  const known = existing.get(overlay);
  if (known) return known;
  const objects = new Map(world);
  for (const [object, value] of overlay)
    if (value === null) objects.delete(object);
    else objects.set(object, value);
  // A large world is not kept once for every case.
  if (world.size <= overlay.size) existing.set(overlay, objects);
  return objects;
}

export const withWritesOf = (overlay: World, { writes }: AcceptanceRecord): World =>
  writes.length === 0 ? overlay : new Map([...overlay, ...writes.map(({ object, after }) => [object, after] as const)]);

/**
 * The record that members would build from an execution. Previous values come from the store, not from the execution.
 * Returns a crash if the handler failed or an execution server would not commit its writes.
 */
export function resultOf(
  contract: ContractJson,
  world: World,
  job: ExecutionJob,
  execution: Execution | undefined,
): AcceptanceRecord | Crash {
  if (execution?.kind !== "done")
    return execution?.kind === "crashed" ? execution : crashOf("the handler did not return");
  const storedOf = (object: string): string | null =>
    storedBytes(contract, object, valueIn(world, job.overlay, object));
  const facts = { ...job, applicationVersion: "attack", seed: job.requestId };
  try {
    return recordOfResult(contract, facts, execution.result, storedOf);
  } catch (error) {
    return crashOf(error);
  }
}

/** Like {@link resultOf}, with only the message of a crash. */
export function recordOf(...given: Parameters<typeof resultOf>): AcceptanceRecord | string {
  const result = resultOf(...given);
  return "kind" in result ? result.message : result;
}
