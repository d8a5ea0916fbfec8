/**
 * The worker thread that runs an application's original and mutated handlers during an attack. Clock and randomness are
 * the same for every execution of a request, so any difference comes from the mutation. It is bundled with the
 * acceptance tests (threads.ts), and gets the handlers and any mutants in a message.
 */
import { getHeapStatistics } from "node:v8";
import { parentPort, workerData } from "node:worker_threads";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { useNativeSha256 } from "../../model/values/name-hash.ts";
import { executeJob } from "../cases/in-process.ts";
import { type Crash, type Execution, type ExecutionJob, HANGS_MAX, type World } from "../cases/jobs.ts";
import { useClusterTimeZoneAndLocale } from "../cluster/env.ts";
import { steadyClockAndRandomness } from "./steady-clock.ts";
import { sha256 } from "../cluster/stored-state.ts";
import { saveBuiltIns } from "../instrumentation/built-ins.ts";
import { Probes, PROBES } from "../instrumentation/probes.ts";
import { MutatedAcceptance } from "./mutated-acceptance.ts";
import { OverlayReceiver, type PostedJob } from "./overlays.ts";

// This module is loaded before the handlers.
useClusterTimeZoneAndLocale();
useNativeSha256(sha256);

export interface WorkerData {
  readonly contract: ContractJson;
  readonly world: World;
}

/** One version of execution.ts, or of acceptance.ts. */
export interface Variant {
  /** The handlers, as an ES module. */
  readonly code: string;
  /** An ES module that replaces acceptance.ts. */
  readonly acceptance?: string;
  /** Which of the mutants in the code is switched on. */
  readonly mutant?: number;
  /** The loop iterations after which a job fails. */
  readonly iterationsMax?: number;
}

export interface Batch {
  readonly jobs: readonly PostedJob[];
  /** The handlers for this batch and later ones. */
  readonly load: Variant | undefined;
}

export type WorkerMessage = { readonly kind: "received"; readonly heapBytes: number } | Execution;

const HUNG: Execution = { kind: "hung" };

const send = (message: WorkerMessage): void => parentPort?.postMessage(message);

/** Acknowledges each batch, and then sends one result for each job. */
export function serve(routines: unknown, packages: Probes["packages"]): void {
  const { contract, world } = workerData as WorkerData;
  const probes = new Probes(packages);
  Reflect.set(globalThis, PROBES, probes);
  const resetTo = steadyClockAndRandomness();
  const restoreBuiltIns = saveBuiltIns();
  const overlays = new OverlayReceiver();
  let loaded: Loaded = { handlers: undefined };
  let acceptanceCode: string | undefined;
  // A mutant without an `await` may fail later, during the turn of another one.
  process.on("unhandledRejection", (error) => {
    if (probes.mutant === undefined) throw error;
  });
  const execute = async (job: ExecutionJob): Promise<Execution> => {
    resetTo(job.now);
    if ("kind" in loaded) return loaded;
    const { handlers, acceptance } = loaded;
    const execution = await (acceptance?.run(handlers, job) ??
      executeJob(contract, { handlers, routines }, world, job));
    const coverage = probes.take();
    if (coverage.iterations > probes.iterationsMax) return HUNG;
    return execution.kind === "done" && coverage.units.length > 0 ? { ...execution, coverage } : execution;
  };
  parentPort?.on("message", async ({ jobs, load }: Batch) => {
    if (load) {
      restoreBuiltIns();
      resetTo(jobs[0]?.now ?? 0);
      probes.mutant = load.mutant;
      probes.iterationsMax = load.iterationsMax ?? Infinity;
      probes.isSelective = load.acceptance !== undefined;
      // Acceptance tests are pure, so the mutants of one build can share a module.
      if (load.acceptance === undefined || load.acceptance !== acceptanceCode) loaded = await loadVariant(load, probes);
      acceptanceCode = load.acceptance;
    }
    send({ kind: "received", heapBytes: getHeapStatistics().used_heap_size });
    let hangs = 0;
    for (const posted of jobs) {
      const job = overlays.receive(posted);
      const execution = hangs < HANGS_MAX ? await execute(job) : HUNG;
      if (execution === HUNG) hangs++;
      send(execution);
    }
  });
}

type Loaded = { readonly handlers: unknown; readonly acceptance?: MutatedAcceptance } | Crash;

async function loadVariant({ code, acceptance }: Variant, probes: Probes): Promise<Loaded> {
  let file = "execution.ts";
  try {
    const handlers = (await loadModule(code)).default;
    if (acceptance === undefined) return { handlers };
    file = "acceptance.ts";
    return {
      handlers,
      acceptance: new MutatedAcceptance(workerData as WorkerData, await loadModule(acceptance), probes),
    };
  } catch (error) {
    return { kind: "crashed", message: `${file} cannot be loaded: ${String(error)}` };
  }
}

let modules = 0;

function loadModule(code: string): Promise<Readonly<Record<string, unknown>>> {
  // The name keeps stack traces short, and makes equal code a new module.
  const named = `${code}\n//# sourceURL=handlers-${++modules}.mjs`;
  const url = `data:text/javascript;base64,${Buffer.from(named).toString("base64")}`;
  return import(url);
}
