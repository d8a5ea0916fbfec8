/**
 * Builds an example request for the application that has just started. It prefers a read operation on an object of the
 * initial state, so that the response shows something.
 */
import type { ContractJson, JsonSchema } from "@redoubt/application/internal";
import { createValidators } from "../applications/validators.ts";

export interface ExampleRequest {
  readonly operation: string;
  readonly input: unknown;
  /** It changes something, and so needs an idempotency key. */
  readonly isChange: boolean;
}

/** Undefined if no input that the contract accepts could be generated. */
export function exampleRequest(contract: ContractJson): ExampleRequest | undefined {
  const validators = createValidators(contract);
  const open = Object.values(contract.operations).filter(
    ({ name, allow }) => allow.length === 0 && !name.startsWith("$"),
  );
  for (const operation of open.sort((a, b) => Number(b.readOnly) - Number(a.readOnly))) {
    const input = sampleOf(operation.input, knownKeys(contract, operation.access));
    if (validators.validateInput(operation.name, input).ok)
      return { operation: operation.name, input, isChange: !operation.readOnly };
  }
  return undefined;
}

/** For each input field that names an object, a key of an existing object. */
function knownKeys(
  contract: ContractJson,
  access: readonly { readonly object: string }[],
): ReadonlyMap<string, string> {
  const known = new Map<string, string>();
  for (const { object: template } of access) {
    const names = template.split("/");
    const found = contract.genesis.map(({ object }) => object.split("/")).find(([type]) => type === names[0]);
    names.forEach((name, index) => {
      const field = /^\{(\w+)\}$/.exec(name)?.[1];
      const value = found?.[index];
      if (field !== undefined && value !== undefined && !known.has(field)) known.set(field, value);
    });
  }
  return known;
}

const TEXTS = ["example", "1", "A1", "2026-01-01T12:00:00Z", "2026-01-01", "somebody@example.org", "1.00"] as const;

function sampleOf(schema: JsonSchema, known: ReadonlyMap<string, string>, field = ""): unknown {
  if ("const" in schema) return schema.const;
  if (Array.isArray(schema.enum)) return schema.enum[0];
  const [either] = (schema.anyOf ?? schema.oneOf ?? []) as JsonSchema[];
  if (either) return sampleOf(either, known, field);
  const key = known.get(field);
  switch (schema.type) {
    case "object": {
      const properties = (schema.properties ?? {}) as Record<string, JsonSchema>;
      const required = (schema.required ?? []) as string[];
      return Object.fromEntries(required.map((name) => [name, sampleOf(properties[name] ?? {}, known, name)]));
    }
    case "array":
      return Array.from({ length: Number(schema.minItems ?? 0) }, () =>
        sampleOf(schema.items as JsonSchema, known, field),
      );
    case "integer":
    case "number":
      return key !== undefined && Number.isFinite(Number(key)) ? Number(key) : Math.max(1, Number(schema.minimum ?? 1));
    case "string": {
      const pattern = typeof schema.pattern === "string" ? new RegExp(schema.pattern, "u") : /^/;
      return key ?? TEXTS.find((text) => pattern.test(text)) ?? TEXTS[0];
    }
    case "boolean":
      return true;
    default:
      return null;
  }
}
