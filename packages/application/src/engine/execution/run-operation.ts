/**
 * Runs one operation in a transaction: reads are delegated to the caller, and writes are buffered and returned with the
 * reply. The sandboxed worker and the test kit use it. It does not enforce access rights, because it shares memory with
 * the application and so proves nothing; whoever receives the change enforces them (docs/internals/protocol.md §3).
 */
import type { OperationResult } from "../records/record.ts";
import { loadScope, type OperationRun, runHandler, stepsOf } from "./handler-run.ts";

/** The change and reply of an operation. Rejects with whatever the handler threw, unless it is a declared refusal. */
export async function runOperation(run: OperationRun): Promise<OperationResult> {
  const steps = stepsOf(run);
  const before = await loadScope(steps);
  try {
    steps.begin(before);
    const { result, violation } = await runHandler(run, steps, before);
    if (violation) throw violation;
    return result;
  } catch (thrown) {
    const refused = steps.refused(thrown);
    if (!refused) throw thrown;
    return refused;
  }
}
