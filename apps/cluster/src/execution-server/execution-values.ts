/** Converts between the stored bytes that the core handles and the schema-versioned values that workers handle. */
import { type ContractJson, normalizedInput, objectContractOf, storedOutput } from "@redoubt/application/internal";
import type { ExecutionServerEffect, ExecutionServerInput } from "@redoubt/protocol";
import { FIRST_SCHEMA_VERSION, isDryRunId, parseStored } from "@redoubt/shared";
import { parseInput } from "../applications/parsing/parsed-inputs.ts";
import type { ExecutionOutput } from "../workers/index.ts";

type ExecuteEffect = Extract<ExecutionServerEffect, { kind: "execute" }>;
type FinishedInput = Omit<Extract<ExecutionServerInput, { kind: "finished" }>, "now" | "wall">;

/** Decodes stored bytes into a value, plus its schema version if that differs from the contract's. */
export function readValue(
  contract: ContractJson,
  object: string,
  bytes: string | null,
): { value: unknown; schema?: number } {
  if (bytes === null) return { value: null };
  const { schemaVersion, text } = parseStored(bytes);
  const value = JSON.parse(text) as unknown;
  return schemaVersion === (objectContractOf(contract, object)?.version ?? FIRST_SCHEMA_VERSION)
    ? { value }
    : { value, schema: schemaVersion };
}

/** The message that starts an execution in a worker. */
export const startOf = (contract: ContractJson, effect: ExecuteEffect) => {
  const provided: Record<string, unknown> = Object.create(null);
  const others: [object: string, schema: number][] = [];
  for (const { object, bytes } of effect.provided) {
    const { value, schema } = readValue(contract, object, bytes);
    provided[object] = value;
    if (schema !== undefined) others.push([object, schema]);
  }
  const start = {
    execution: effect.execution,
    operation: effect.operation,
    input: normalizedInput(contract, effect.operation, parseInput(effect.input)),
    context: {
      principal: effect.principal,
      now: effect.now,
      seed: effect.seed,
      requestId: effect.originalId ?? effect.requestId,
    },
    provided,
    deadlineMs: effect.deadlineMs,
    disposable: effect.disposable,
    verifiesFailures: effect.verifiesFailures,
    isDryRun: isDryRunId(effect.requestId),
  };
  return others.length > 0 ? { schemas: Object.fromEntries(others), ...start } : start;
};

/** The core's input for a finished execution. New versions use the schema of the version that wrote them. */
export const finishedInput = (
  contract: ContractJson,
  { execution, operation, provided }: Pick<ExecuteEffect, "execution" | "operation" | "provided">,
  output: ExecutionOutput,
): FinishedInput => {
  const storedOf = (name: string) => provided.find(({ object }) => object === name)?.bytes;
  const { reply, reads, writes } = storedOutput(contract, operation, output, storedOf);
  return { kind: "finished", execution, reply, reads, writes, failure: output.failure };
};
