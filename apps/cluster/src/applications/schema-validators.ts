/**
 * Validates inputs by their JSON Schema alone, so that bundles whose contracts have no rules keep their behaviour. It
 * also checks that a schema meant for other readers can be parsed.
 */
import type { JsonSchema } from "@redoubt/application/internal";
import { describe } from "@redoubt/application/internal";
import type { ErrorObject } from "ajv";
import { Ajv2020 } from "ajv/dist/2020.js";
import addFormats from "ajv-formats";
import type { InputProblem } from "./validators.ts";

const PROBLEMS_MAX = 50;
/** The decimal places to which a quotient must be an integer: 19.99 is a multiple of 0.01. */
const MULTIPLE_PRECISION = 9;

export type SchemaValidator = (value: unknown) => readonly InputProblem[];

/** Makes validators of JSON Schemas; throws for one that cannot be compiled. */
export function schemaCompiler(): (schema: JsonSchema) => SchemaValidator {
  const ajv = new Ajv2020({
    allErrors: true,
    strict: false,
    // It would warn of formats that only zod knows, such as base64, which come with a pattern.
    logger: false,
    verbose: true,
    ownProperties: true,
    validateSchema: false,
    multipleOfPrecision: MULTIPLE_PRECISION,
  });
  addFormats.default(ajv);
  return (schema) => {
    const validate = ajv.compile(schema);
    return (value) => (validate(value) ? [] : (validate.errors ?? []).slice(0, PROBLEMS_MAX).map(problemOf));
  };
}

type Describe = (parameters: Readonly<Record<string, unknown>>) => string;
const EXPECTED: Readonly<Record<string, Describe>> = {
  type: ({ type }) => (Array.isArray(type) ? type.join(" or ") : String(type)),
  minimum: ({ limit }) => `at least ${limit}`,
  maximum: ({ limit }) => `at most ${limit}`,
  exclusiveMinimum: ({ limit }) => `more than ${limit}`,
  exclusiveMaximum: ({ limit }) => `less than ${limit}`,
  multipleOf: ({ multipleOf }) => `a multiple of ${multipleOf}`,
  minLength: ({ limit }) => `text of at least ${limit} characters`,
  maxLength: ({ limit }) => `text of at most ${limit} characters`,
  minItems: ({ limit }) => `at least ${limit} items`,
  maxItems: ({ limit }) => `at most ${limit} items`,
  enum: ({ allowedValues }) => `one of ${Array.isArray(allowedValues) ? allowedValues.join(", ") : ""}`,
  const: ({ allowedValue }) => JSON.stringify(allowedValue),
  format: ({ format }) => String(format),
  pattern: ({ pattern }) => `text matching ${pattern}`,
};

function problemOf(error: ErrorObject): InputProblem {
  const { keyword, instancePath, params } = error;
  if (keyword === "required")
    return { field: `${instancePath}/${pointerPart(params.missingProperty)}`, expected: "present", got: "absent" };
  if (keyword === "additionalProperties")
    return {
      field: `${instancePath}/${pointerPart(params.additionalProperty)}`,
      expected: "no such field",
      got: "present",
    };
  const expected = Object.hasOwn(EXPECTED, keyword) ? EXPECTED[keyword]?.(params) : undefined;
  return { field: instancePath, expected: expected ?? error.message ?? keyword, got: describe(error.data) };
}

const FIELD_NAME_LENGTH_MAX = 100;
const pointerPart = (name: unknown): string =>
  String(name).slice(0, FIELD_NAME_LENGTH_MAX).replaceAll("~", "~0").replaceAll("/", "~1");
