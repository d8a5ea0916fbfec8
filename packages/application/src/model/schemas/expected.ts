/** Turns zod's issues into a description of what was expected, field by field, for clients and developers. */
import type * as core from "zod/v4/core";
import { describe, type FieldProblem } from "../names/template.ts";
import { valueAt } from "../values/json-values.ts";

const PROBLEMS_MAX = 50;
const FIELD_NAME_LENGTH_MAX = 100;

type Phrase = (issue: Readonly<Record<string, unknown>>) => string;

const boundary = (origin: unknown, limit: unknown, isLeast: boolean, isInclusive: boolean): string => {
  const amount = isInclusive
    ? `at ${isLeast ? "least" : "most"} ${limit}`
    : `${isLeast ? "more" : "less"} than ${limit}`;
  const plural = limit === 1 ? "" : "s";
  if (origin === "string") return `text of ${amount} character${plural}`;
  return origin === "array" ? `${amount} item${plural}` : amount;
};

const FORMATS: Readonly<Record<string, Phrase>> = {
  regex: ({ pattern }) => `text matching ${pattern}`,
  includes: ({ includes }) => `text with ${JSON.stringify(includes)} in it`,
  starts_with: ({ prefix }) => `text beginning with ${JSON.stringify(prefix)}`,
  ends_with: ({ suffix }) => `text ending with ${JSON.stringify(suffix)}`,
  date: () => "date such as 2026-12-31",
  datetime: () => "date-time such as 2026-12-31T23:59:59Z",
  time: () => "time such as 23:59:59",
};

const PHRASES: Readonly<Record<string, Phrase>> = {
  invalid_type: ({ expected, inst }) => (isWhole(inst) || expected === "int" ? "integer" : String(expected)),
  too_small: ({ origin, minimum, inclusive }) => boundary(origin, minimum, true, inclusive !== false),
  too_big: ({ origin, maximum, inclusive }) => boundary(origin, maximum, false, inclusive !== false),
  not_multiple_of: ({ divisor }) => `a multiple of ${divisor}`,
  invalid_format: (issue) => FORMATS[String(issue.format)]?.(issue) ?? `text of the form ${issue.format}`,
  invalid_value: ({ values }) => valuesText(values),
  invalid_union: () => "one of the forms that the contract allows",
  invalid_key: () => "a name that the contract allows",
};

/** An error map for `safeParse`, which replaces zod's own messages. */
export const expectedOf = (issue: object): string => {
  const fields = issue as Readonly<Record<string, unknown>>;
  return PHRASES[String(fields.code)]?.(fields) ?? "a value that the contract allows";
};

function valuesText(values: unknown): string {
  const list = Array.isArray(values) ? values : [];
  if (list.length === 1) return JSON.stringify(list[0]);
  return `one of ${list.join(", ")}`;
}

/** Lets the message say "integer" even when a string was received. */
function isWhole(instance: unknown): boolean {
  const definition = (instance as core.$ZodType | undefined)?._zod?.def as
    | { readonly type?: string; readonly format?: string; readonly checks?: readonly core.$ZodCheck[] }
    | undefined;
  if (definition?.type !== "number") return false;
  const formats = [definition, ...(definition.checks ?? []).map((check) => check._zod.def as { format?: string })];
  return formats.some(({ format }) => format?.includes("int") ?? false);
}

const SHOWN_MAX = 8;

/** Problems as one sentence. */
export const problemSentence = (problems: readonly FieldProblem[]): string =>
  problems
    .slice(0, SHOWN_MAX)
    .map(({ field, expected, got }) => `${field || "(value)"}: ${expected} expected, got ${got}`)
    .join("; ");

/** Every field that is wrong. */
export function problemsOf(issues: readonly core.$ZodIssue[], value: unknown): FieldProblem[] {
  const problems: FieldProblem[] = [];
  for (const issue of issues) {
    if (problems.length >= PROBLEMS_MAX) break;
    problems.push(...problemsOfIssue(issue, [], value));
  }
  return problems.slice(0, PROBLEMS_MAX);
}

type Path = readonly PropertyKey[];

function problemsOfIssue(issue: core.$ZodIssue, before: Path, value: unknown): FieldProblem[] {
  const path = [...before, ...issue.path];
  const field = pointerOf(path);
  if (issue.code === "unrecognized_keys")
    return issue.keys.map((key) => ({ field: pointerOf([...path, key]), expected: "no such field", got: "present" }));
  const nearest = issue.code === "invalid_union" ? nearestOf(issue.errors) : undefined;
  if (nearest) return nearest.flatMap((inner) => problemsOfIssue(inner, path, value));
  const found = valueAt(value, path);
  if (found === undefined) return [{ field, expected: "present", got: "absent" }];
  if (issue.code === "invalid_union" && issue.errors.length > 0) {
    const forms = new Set(issue.errors.flatMap((errors) => errors.map(({ message }) => message)));
    return [{ field, expected: [...forms].join(" or "), got: describe(found) }];
  }
  return [{ field, expected: issue.message, got: describe(found) }];
}

/** The union member that matches best: the one whose issues are nested rather than at the top level. */
function nearestOf(forms: readonly (readonly core.$ZodIssue[])[]): readonly core.$ZodIssue[] | undefined {
  const inside = forms.filter((issues) =>
    issues.every(({ path, code }) => path.length > 0 || code === "unrecognized_keys"),
  );
  return inside.sort((left, right) => left.length - right.length)[0];
}

const pointerOf = (path: Path): string =>
  path
    .map((name) => `/${String(name).slice(0, FIELD_NAME_LENGTH_MAX).replaceAll("~", "~0").replaceAll("/", "~1")}`)
    .join("");
