/**
 * Runs handlers in the calling thread. That suffices for forged results, but not for mutants, which may never return.
 */
import { inCanonicalOrder } from "@redoubt/shared";
import { runOperation } from "../../engine/execution/run-operation.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { derivedId } from "../../model/names/request-facts.ts";
import { inputAsExecuted, sha256 } from "../cluster/stored-state.ts";
import { crashOf, type Execute, type Execution, type ExecutionJob, valueIn, type World } from "./jobs.ts";

/** The default exports of execution.ts and acceptance.ts; the second computes derived replies. */
export interface Code {
  readonly handlers: unknown;
  readonly routines: unknown;
}

export async function executeJob(
  contract: ContractJson,
  code: Code,
  world: World,
  job: ExecutionJob,
): Promise<Execution> {
  const { operation, principal, now, requestId, stale } = job;
  try {
    const result = await runOperation({
      contract,
      handlers: code.handlers,
      routines: code.routines,
      operation,
      input: inputAsExecuted(contract, operation, job.input),
      principal,
      now,
      requestId,
      deriveId: (label) => derivedId(sha256, requestId, label),
      read: (object) => inCanonicalOrder(object === stale?.object ? stale.value : valueIn(world, job.overlay, object)),
    });
    return { kind: "done", result };
  } catch (error) {
    return crashOf(error);
  }
}

export const inThisProcess =
  (contract: ContractJson, code: Code, world: World): Execute =>
  async (jobs) => {
    const done: Execution[] = [];
    for (const job of jobs) done.push(await executeJob(contract, code, world, job));
    return done;
  };
