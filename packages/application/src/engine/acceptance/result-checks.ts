/** The built-in checks of a successful result that need neither application code nor indexes. */
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import { type ContractJson, objectContractOf, type OperationContract } from "../../model/contract/contract-json.ts";
import { readersOf, valueProblem } from "../../model/schemas/contract-readers.ts";
import type { AcceptanceRecord } from "../records/record.ts";
import type { ObjectAccess } from "../scope/access.ts";

export function checkSchemas(
  contract: ContractJson,
  operation: OperationContract,
  { reply, writes }: AcceptanceRecord,
): CheckFailure | undefined {
  const readers = readersOf(contract);
  const wrongReply = valueProblem(readers.output(operation.name), reply.body);
  if (wrongReply !== undefined) return { check: "reply-schema", detail: `reply: ${wrongReply}` };
  for (const { object, after } of writes) {
    if (after === null && operation.scoped) continue;
    const wrong = valueProblem(readers.object(objectContractOf(contract, object)?.type ?? ""), after);
    if (wrong !== undefined) return { check: "object-schema", detail: `${object}: ${wrong}` };
  }
  return undefined;
}

export function checkCompleteness(
  operation: OperationContract,
  access: Iterable<ObjectAccess>,
  record: AcceptanceRecord,
): CheckFailure | undefined {
  const read = new Set(record.reads.map(({ object }) => object));
  const written = new Set(record.writes.map(({ object }) => object));
  for (const { object, mode, complete } of access)
    if (complete && !(mode === "read" ? read : written).has(object))
      return { check: "completeness", detail: `${operation.name} must ${mode} ${object}, and did not` };
  return undefined;
}
