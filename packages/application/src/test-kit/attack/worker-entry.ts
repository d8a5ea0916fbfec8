/**
 * The worker thread that runs an application's original and mutated handlers during an attack. Clock and randomness are
 * the same for every execution of a request, so any difference comes from the mutation. It is bundled with the handlers
 * (threads.ts).
 */
import { parentPort, workerData } from "node:worker_threads";
import type { ContractJson } from "../../contract/contract-json.ts";
import { useClusterTimeZoneAndLocale } from "../env.ts";
import { type Code, executeJob } from "./in-process.ts";
import type { Execution, ExecutionJob, World } from "./jobs.ts";

// This module is loaded before the handlers.
useClusterTimeZoneAndLocale();

export interface WorkerData {
  readonly contract: ContractJson;
  readonly world: World;
}

export type WorkerMessage = "ready" | "received" | Execution;

/** Acknowledges each message, a list of jobs, and then sends one result for each job. */
export function serve(code: Code): void {
  const { contract, world } = workerData as WorkerData;
  parentPort?.on("message", async (jobs: readonly ExecutionJob[]) => {
    parentPort?.postMessage("received");
    for (const job of jobs) {
      steady(job.now);
      parentPort?.postMessage(await executeJob(contract, code, world, job));
    }
  });
  parentPort?.postMessage("ready");
}

const RealDate = Date;

/** Freezes the clock at the request's admission time and resets the random number generator. */
function steady(now: number): void {
  let state = 0x9e3779b9;
  Math.random = () => {
    state = (Math.imul(state ^ (state >>> 15), 0x85ebca6b) + 0x6d2b79f5) | 0;
    return (state >>> 0) / 2 ** 32;
  };
  globalThis.Date = class extends RealDate {
    constructor(...parts: [] | [number | string | Date]) {
      if (parts.length === 0) super(now);
      else super(...parts);
    }
    static override now(): number {
      return now;
    }
  } as DateConstructor;
}
