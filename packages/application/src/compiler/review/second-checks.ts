/** Finds what has no second check: code that is written once, which testers can only run again, on types or effects without a policy. */
import type { AccessTemplate, ContractJson, OperationContract } from "../../model/contract/contract-json.ts";
import { isReserved, typeOfObject } from "../../model/names/names.ts";
import { ownField } from "../../model/values/json-values.ts";

export interface UncheckedOperation {
  readonly operation: string;
  /** The types without an enforced policy that it may write, and those that it only reads. */
  readonly writes: readonly string[];
  readonly reads: readonly string[];
  /** Its effects without a policy, if it has any. */
  readonly emits?: readonly string[];
}

export interface Unchecked {
  readonly operations: readonly UncheckedOperation[];
  /** The types that they name. */
  readonly types: readonly string[];
}

const WRITTEN_ONCE: readonly string[] = ["change", "derived-reply"];

/** Of a bundled contract. */
export function withoutSecondCheck(contract: ContractJson): Unchecked {
  const operations = Object.values(contract.operations)
    .filter(({ name }) => !isReserved(name))
    .map((operation) => uncheckedIn(contract, operation))
    .filter(({ writes, reads, emits }) => emits || writes.length + reads.length > 0);
  return { operations, types: [...new Set(operations.flatMap(({ writes, reads }) => [...writes, ...reads]))].sort() };
}

function uncheckedIn(
  contract: ContractJson,
  { name, access, derived, effects = {} }: OperationContract,
): UncheckedOperation {
  const typesOf = (entries: readonly AccessTemplate[]): string[] =>
    [...new Set(entries.map(({ object }) => typeOfObject(object)))].filter(
      (type) => !isReserved(type) && contract.objects[type]?.policy?.mode !== "enforce",
    );
  const kinds = Object.keys(contract.strength?.[name]?.combinators ?? {});
  const hasAccept = kinds.some((kind) => !WRITTEN_ONCE.includes(kind));
  // A `change` beside a handler is that handler's test.
  const isWrittenTwice = hasAccept || contract.withoutHandler?.includes(name) === false;
  const writes = isWrittenTwice ? [] : typesOf(access.filter(({ mode }) => mode !== "read"));
  // The refusals and the reply of a derived operation decide alone who sees what.
  const shown = derived ? typesOf(access.filter(({ internal }) => !internal)) : [];
  const emits = isWrittenTwice ? [] : Object.keys(effects).filter((each) => !ownField(contract.effectRules, each));
  const reads = shown.filter((type) => !writes.includes(type));
  return { operation: name, writes, reads, ...(emits.length > 0 && { emits }) };
}
