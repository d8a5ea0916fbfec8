/**
 * Validates the shape of a contract. Bundling does no type checking, so a misspelt key or value would otherwise be
 * ignored. An unknown key is rejected with the closest known one as a suggestion.
 */
import { z } from "zod";
import { ROUTE_METHODS, WEBHOOK_SCHEMES } from "../../model/contract/http-contract.ts";
import type { Report } from "../../model/contract/problems.ts";
import { describe } from "../../model/names/template.ts";
import { valueAt } from "../../model/values/json-values.ts";
import { nearestName } from "../../model/values/nearest.ts";
import { conditionShape, invariantShapes } from "./compile-invariants.ts";
import { ACCOUNT_SHAPE, USERS_SHAPE } from "./users-shapes.ts";

const text = z.string();
const schema = z.custom<z.ZodType>((value) => typeof value === "object" && value !== null && "_zod" in value);
/** Validated by compile-contract.ts instead. */
const unchecked = z.unknown().optional();
const named = z.record(text, z.unknown());
const error = z.strictObject({ status: unchecked, body: unchecked }).optional();
const filterValue = z.union([text, z.number(), z.boolean(), z.null()], "a path in braces or a constant");
const pagingValue = z.union([text, z.number()], "a path in braces or a number");
const refusals = z.record(text, z.strictObject({ status: unchecked, title: text, detail: text, body: unchecked }));
const uniqueEntry = z.union(
  [z.array(text), z.strictObject({ fields: z.array(text), where: conditionShape().optional(), name: text.optional() })],
  "a list of fields, or { fields, where, name }",
);
const accessEntry = z
  .strictObject({
    object: text,
    find: text,
    query: text,
    distinct: text,
    mode: z.enum(["read", "write", "create", "upsert", "delete"]),
    complete: z.boolean(),
    as: text,
    orRefuse: text,
    internal: z.union([z.array(text), z.boolean()], "a list of fields"),
    sets: z.record(text, filterValue),
    when: text,
    unless: text,
    where: z.record(text, z.union([filterValue, z.array(filterValue)], "a path in braces or a constant")),
    order: z.array(text),
    sort: text,
    orders: z.record(text, z.array(text)),
    sum: z.array(text),
    limit: pagingValue,
    offset: pagingValue,
    after: text,
    min: filterValue,
    max: filterValue,
    above: filterValue,
    below: filterValue,
    count: z.boolean(),
    field: text,
    truncate: z.boolean(),
  })
  .partial();

/** The parts of a contract, validated separately so that an error can name the part. */
export const SHAPES = {
  contract: z.strictObject({
    name: text,
    title: text,
    version: unchecked,
    users: USERS_SHAPE.optional(),
    cors: z.strictObject({ origins: z.array(text), credentials: z.boolean().optional() }).optional(),
    errors: z
      .strictObject({
        invalidInput: error,
        unauthenticated: error,
        forbidden: error,
        notFound: error,
        other: z.strictObject({ body: unchecked }).optional(),
      })
      .optional(),
    derived: z.boolean().optional(),
    refusals: refusals.optional(),
    guards: z.record(text, z.strictObject({ access: z.array(accessEntry), refusal: text })).optional(),
    objects: named,
    operations: named,
    effects: named.optional(),
    genesis: unchecked,
  }),
  object: z.strictObject({
    title: text.optional(),
    schema,
    key: text,
    correlation: text.optional(),
    confidential: z.array(z.strictObject({ field: text, visibleTo: z.enum(["naming-operations"]) })).optional(),
    sensitive: z.array(text).optional(),
    version: z.int().min(1).max(999_999).optional(),
    indexes: z
      .record(text, z.strictObject({ by: z.array(text), order: z.array(text), sum: z.array(text) }).partial())
      .optional(),
    reindex: z.boolean().optional(),
    unique: z.array(uniqueEntry).optional(),
    lookups: z.record(text, text).optional(),
    linked: z.boolean().optional(),
    anyKey: z.boolean().optional(),
    keepHistory: z.boolean().optional(),
    deletable: z.boolean().optional(),
    ...invariantShapes(),
  }),
  operation: z.strictObject({
    title: text,
    description: text.optional(),
    input: schema,
    sensitive: z.array(text).optional(),
    output: schema,
    access: z.array(accessEntry),
    derived: z.boolean().optional(),
    readOnly: z.boolean().optional(),
    deadlineMs: unchecked,
    cpuMs: unchecked,
    onQuarantine: z.enum(["reject", "hold"]).optional(),
    holdMs: unchecked,
    allow: z.array(text).optional(),
    guard: text.optional(),
    account: ACCOUNT_SHAPE.optional(),
    route: z
      .strictObject({
        method: z.enum(ROUTE_METHODS),
        path: text,
        status: z.literal([200, 201, 202, 204]).optional(),
        query: z.array(text).optional(),
        body: text.optional(),
        csv: z
          .strictObject({ rows: text, columns: z.array(text), next: text, filename: text, bom: z.boolean() })
          .partial()
          .optional(),
        verify: z
          .strictObject({
            scheme: z.enum(WEBHOOK_SCHEMES),
            secret: text,
            toleranceSeconds: unchecked,
            identifyBy: z.enum(["body", "delivery"]).optional(),
          })
          .optional(),
      })
      .optional(),
    effects: z.record(text, z.strictObject({ max: unchecked })).optional(),
    home: text.optional(),
    onConflict: z.record(text, text).optional(),
    refusals: refusals.optional(),
  }),
  effect: z.strictObject({
    kind: z.enum(["mail", "webhook", "operation", "call"]),
    payload: schema.optional(),
    operation: text.optional(),
    response: schema.optional(),
    then: text.optional(),
    encoding: z.enum(["json", "form"]).optional(),
    attempts: unchecked,
    path: text.optional(),
    body: z.record(text, z.json()).optional(),
    headers: z.record(text, text).optional(),
    idempotencyHeader: text.nullish(),
    keyLifetimeSeconds: unchecked,
  }),
  genesis: z.array(z.strictObject({ object: text, value: unchecked })),
} as const;

/** Reports every deviation from the shape; returns true when there is none. */
export function checkShape(part: keyof typeof SHAPES, value: unknown, report: Report): boolean {
  const shape: z.ZodType = SHAPES[part];
  const parsed = shape.safeParse(value);
  if (parsed.success) return true;
  for (const issue of parsed.error.issues.flatMap(withinUnion)) {
    const [field = "", ...rest] = issue.path.map(String);
    const place = rest.length > 0 ? `${rest.join(".")}: ` : "";
    if (issue.code === "unrecognized_keys")
      for (const key of issue.keys)
        report(field === "" ? key : field, `${place}${unknownKey(key, keysAt(shape, issue.path))}`);
    else report(field, `${place}${sentence(issue, valueAt(value, issue.path))}`);
  }
  return false;
}

/** If a value has the type of only one alternative, the problems within that alternative say more than those of the union. */
function withinUnion(issue: z.core.$ZodIssue): z.core.$ZodIssue[] {
  const isOfType = (issues: readonly z.core.$ZodIssue[]): boolean =>
    issues.every(({ code, path }) => path.length > 0 || code === "unrecognized_keys");
  const [fitting, other] = issue.code === "invalid_union" ? issue.errors.filter(isOfType) : [];
  if (!fitting || other) return [issue];
  return fitting.map((each) => ({ ...each, path: [...issue.path, ...each.path] }));
}

function sentence(issue: z.core.$ZodIssue, value: unknown): string {
  if (value === undefined) return "is missing";
  if (issue.code === "invalid_value") {
    const values = issue.values.map(String);
    const nearest = typeof value === "string" ? nearestName(value, values) : undefined;
    if (nearest !== undefined) return `"${value}" is unknown: did you mean "${nearest}"?`;
    const quoted = issue.values.map((each) => JSON.stringify(each));
    return `must be ${[quoted.slice(0, -1).join(", "), quoted.at(-1)].filter(Boolean).join(" or ")}`;
  }
  if (issue.code === "custom") return "must be a zod schema, such as z.strictObject({ … })";
  const expected = issue.code === "invalid_type" ? issue.expected : issue.message;
  return `expected ${expected}, got ${describe(value)}`;
}

function unknownKey(key: string, names: readonly string[]): string {
  const nearest = nearestName(key, names);
  return nearest === undefined
    ? `"${key}" is unknown; valid keys are ${names.join(", ")}`
    : `"${key}" is unknown: did you mean "${nearest}"?`;
}

/** The keys that the shape allows at this path. */
function keysAt(shape: unknown, path: readonly PropertyKey[]): string[] {
  let current = shape;
  for (const step of path) {
    const { shape: fields, element, valueType } = inner(current);
    current = fields?.[String(step)] ?? element ?? valueType;
  }
  return Object.keys(inner(current).shape ?? {});
}

interface Inner {
  readonly shape?: Readonly<Record<string, unknown>>;
  readonly element?: unknown;
  readonly valueType?: unknown;
  readonly innerType?: unknown;
  readonly options?: readonly unknown[];
}

function inner(shape: unknown): Inner {
  const definition = (shape as z.ZodType | undefined)?._zod.def as Inner | undefined;
  const wrapped = definition?.innerType ?? definition?.options?.find((option) => inner(option).shape);
  return wrapped === undefined ? (definition ?? {}) : inner(wrapped);
}
