/** Runs an operation in a worker like `runOperation`, but returns the failures that testers can verify instead of throwing them. */
import type { Failure } from "@redoubt/shared";
import { ObjectExists } from "../../authoring/conflict-errors.ts";
import { isAccepted } from "../../model/values/attempt.ts";
import { conflictFailure, policyFailure } from "../constraints/reports.ts";
import { loadScope, type OperationRun, runHandler, stepsOf } from "../execution/handler-run.ts";
import type { FinishedOperation, OperationSteps, Values } from "../execution/operation-steps.ts";
import type { OperationResult } from "../records/record.ts";
import { createdOnly, takenKeyIn } from "./taken-keys.ts";
import { acceptFailure, type DescribeError, runTrusted, thrownBug } from "./trusted-run.ts";

export interface DecidedRun extends OperationRun {
  readonly describe: DescribeError;
  /** `read` upgrades values with the functions of execution.ts, which testers lack. */
  readonly hasOwnUpgrades: boolean;
}

/** With a conflict or a violated policy of a handler, the reply and the writes are those that it wanted. Any other failure has neither. */
export interface DecidedOperation extends OperationResult {
  readonly failure?: Failure;
}

const WITHOUT_RESULT = { reply: { status: 500, body: null }, writes: [] } as const;

export async function decideOperation(run: DecidedRun): Promise<DecidedOperation> {
  const steps = stepsOf(run);
  const failed = (failure: Failure): DecidedOperation => ({ ...WITHOUT_RESULT, reads: steps.reads(), failure });
  let before: Values;
  try {
    before = await loadScope(steps);
  } catch (error) {
    if (run.hasOwnUpgrades) throw error;
    return failed(thrownBug(error, run.describe));
  }
  const trusted = runTrusted(steps, before, run.describe);
  if (trusted) return "kind" in trusted ? failed(trusted) : trusted;
  try {
    const { result, violation, record, before: used } = await runHandler(run, steps, before);
    const denied = steps.denial(used);
    if (denied) {
      const wanted = record();
      // A result that also fails its own test may be an exploit's, so it goes to the testers as it is.
      return isAccepted(() => acceptFailure(steps, wanted)) ? { ...result, failure: policyFailure(denied) } : result;
    }
    if (!violation?.conflict) return result;
    return { ...result, failure: conflictFailure(violation.conflict, violation.message) };
  } catch (thrown) {
    const decided = thrown instanceof ObjectExists ? await withoutTakenKeys(run, steps) : steps.refused(thrown);
    if (!decided) throw thrown;
    return decided;
  }
}

/** Undefined if the handler then gives no acceptable result that creates one of them. */
async function withoutTakenKeys(run: OperationRun, first: OperationSteps): Promise<DecidedOperation | undefined> {
  const { read, readStored = read } = run;
  const taken = new Set(
    createdOnly(first.request, first.scope).filter((object) => (readStored(object) ?? null) !== null),
  );
  if (taken.size === 0) return undefined;
  const again: OperationRun = {
    ...run,
    read: (object) => (taken.has(object) ? null : read(object)),
    readStored: (object) => (taken.has(object) ? null : readStored(object)),
  };
  let finished: FinishedOperation;
  try {
    const steps = stepsOf(again);
    const before = await loadScope(steps);
    steps.begin(before);
    finished = await runHandler(again, steps, before);
    // A lookup may have found one of these objects, and the test may not expect it to be gone.
    if (steps.scope && acceptFailure(steps, finished.record())) return undefined;
  } catch {
    return undefined;
  }
  const { result } = finished;
  const failure = takenKeyIn(
    result.writes.filter(({ value }) => value !== null),
    taken,
  );
  return failure && { ...result, reads: [...new Set([...first.reads(), ...result.reads, ...taken])], failure };
}
