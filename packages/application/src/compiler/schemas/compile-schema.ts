/**
 * Compiles a zod schema into the two forms that a contract stores: the serialized one, by which servers validate values, and a
 * JSON Schema for documentation and version comparison. Both are loaded once here to verify them.
 */
import { z } from "zod";
import type * as core from "zod/v4/core";
import type { JsonSchema } from "../../model/contract/contract-json.ts";
import type { Report } from "../../model/contract/problems.ts";
import type { SerializedSchema } from "../../model/contract/serialized-schema.ts";
import { deserializeSchema } from "../../model/schemas/deserialize-schema.ts";
import { withoutReferences } from "../../model/schemas/schema-walk.ts";
import { hasSecrets } from "./find-secrets.ts";
import { portablePattern } from "./portable-pattern.ts";
import { serializeSchema } from "./serialize-schema.ts";

export interface CompiledSchema {
  readonly json: JsonSchema;
  readonly rules: SerializedSchema;
}

/** Undefined when part of the schema cannot be enforced. Each problem is reported with its field path. */
export function compileSchema(schema: z.ZodType, field: string, report: Report): CompiledSchema | undefined {
  try {
    const { rules, problems } = serializeSchema(schema);
    for (const { path, message } of problems) report(field, path === "" ? message : `${path}: ${message}`);
    if (problems.length > 0) return undefined;
    if (field !== "input" && hasSecrets(rules))
      report(field, "secret() is for inputs only; to store the digest of a secret, use z.string()");
    deserializeSchema(rules).read(null);
    const json = z.toJSONSchema(schema, {
      io: "input",
      target: "draft-2020-12",
      unrepresentable: "throw",
      override: ({ zodSchema, jsonSchema }) => exchangePatterns(zodSchema, jsonSchema as Record<string, unknown>),
    });
    return { json: withoutReferences(JSON.parse(JSON.stringify(json)) as JsonSchema), rules };
  } catch (error) {
    report(field, error instanceof Error ? error.message : String(error));
    return undefined;
  }
}

/** zod writes each regular expression without its flags. From version 4.7 on, it spells out some letters in both cases. */
function exchangePatterns(schema: core.$ZodType, json: Record<string, unknown>): void {
  const { pattern, checks = [] } = schema._zod.def as { pattern?: unknown; checks?: readonly core.$ZodCheck[] };
  const own = checks.map((check) => (check._zod.def as { pattern?: unknown }).pattern);
  for (const expression of [pattern, ...own]) {
    if (!(expression instanceof RegExp)) continue;
    const portable = portablePattern(expression);
    if (portable === expression.source) continue;
    const written = [expression.source, z.toJSONSchema(z.string().regex(expression)).pattern];
    for (const part of [json, ...(Array.isArray(json.allOf) ? json.allOf : [])])
      if (written.includes(part.pattern)) exchange(part, portable);
  }
}

function exchange(json: Record<string, unknown>, portable: string | undefined): void {
  if (portable === undefined) delete json.pattern;
  else json.pattern = portable;
}
