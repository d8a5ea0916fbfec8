/** The handlers and acceptance tests of the operations with which the manager builds and drops indexes. */
import { INDEX_BUILD_OPERATION, INDEX_DROP_OPERATION, type IndexBatchReply } from "@redoubt/shared";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import type { Transaction } from "../../authoring/define-execution.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import type { Predicates } from "../../model/contract/invariant-contract.ts";
import { jsonEqual } from "../../model/values/json-values.ts";
import { type Batch, BATCH_OBJECT, type BatchInput, nextBatch } from "../constraints/build-batch.ts";
import type { AcceptanceRoutine } from "../records/application.ts";
import type { BuiltIn, JudgedChange } from "../records/built-in.ts";

async function writeBatch(
  transaction: Transaction<ContractDefinition>,
  input: BatchInput,
  _context: unknown,
  contract: ContractJson,
  predicates: Predicates | undefined,
): Promise<void> {
  const values = new Map<string, unknown>();
  for (const object of [BATCH_OBJECT, ...(input.objects ?? [])])
    values.set(object, await transaction.get(object as `${string}/${string}`));
  const batch = nextBatch(contract, input, (object) => values.get(object), predicates);
  transaction.set(BATCH_OBJECT, batch);
}

export function checkBatch({
  contract,
  predicates,
  operation: { name },
  view,
}: JudgedChange): CheckFailure | undefined {
  if (name !== INDEX_BUILD_OPERATION && name !== INDEX_DROP_OPERATION) return undefined;
  const expected = nextBatch(
    contract,
    view.input as BatchInput,
    (object) => view.before.get(object as `${string}/${string}`),
    predicates,
  );
  if (jsonEqual(view.after.get(BATCH_OBJECT), expected)) return undefined;
  return { check: "index", detail: "the batch does not match the stored objects as acceptance.ts upgrades them" };
}

/** `conflicts` is the list as it was before this step. */
export const batchReply = ({ serial, rows, drop }: Batch, conflicts: unknown): IndexBatchReply => ({
  serial,
  done: rows.length + drop.length,
  conflicts: (conflicts ?? []) as IndexBatchReply["conflicts"],
});

const routine: AcceptanceRoutine = {
  // The batch is all that the scope lets it write, and checkBatch has judged that.
  accept: () => undefined,
  reply: ({ after, data }) => batchReply(after.get(BATCH_OBJECT) as Batch, (data as { conflicts?: unknown }).conflicts),
};

export const INDEX_BUILT_IN: BuiltIn = {
  handlers: { [INDEX_BUILD_OPERATION]: writeBatch, [INDEX_DROP_OPERATION]: writeBatch },
  routines: { [INDEX_BUILD_OPERATION]: routine, [INDEX_DROP_OPERATION]: routine },
};
