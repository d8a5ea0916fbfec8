/** Describes the 409 that names a constraint. */
import {
  type ContractJson,
  conflictsOf,
  type JsonSchema,
  type OperationContract,
  refusalOnConflict,
} from "@redoubt/application/internal";

/** The members that such a problem document has besides the usual ones. Undefined if the operation cannot get one. */
export function conflictMembers(contract: ContractJson, operation: OperationContract): JsonSchema | undefined {
  const conflicts = conflictsOf(contract, operation).filter(
    (each) => !each.objectType.startsWith("$") && refusalOnConflict(operation, each) === undefined,
  );
  if (conflicts.length === 0) return undefined;
  const member = (field: "name" | "kind" | "objectType", description: string): JsonSchema => ({
    type: "string",
    enum: [...new Set(conflicts.map((each) => each[field]))],
    description,
  });
  return {
    type: "object",
    properties: {
      constraint: member("name", "After a duplicate or a violated invariant: the name of the constraint"),
      constraintKind: member("kind", "The kind of that constraint"),
      objectType: member("objectType", "The object type that has that constraint"),
    },
  };
}
