/** The errors of an input, field by field. Limits are stated in the unit that ends the field's name. */
import { bytesText, durationText } from "@redoubt/shared";
import { type core, ZodError } from "zod";
import { AdministrationError } from "./actor.ts";

export interface FieldAtFault {
  field: string;
  expected: string;
}

const UNITS_MS = { Ms: 1, Seconds: 1_000, Minutes: 60_000, Hours: 3_600_000, Days: 86_400_000 };

const unitMsOf = (field: string): number | undefined =>
  Object.entries(UNITS_MS).find(([name]) => new RegExp(`(${name}|\\b${name.toLowerCase()})$`).test(field))?.[1];

function quantity(field: string, origin: string, limit: number): string {
  if (origin === "string") return `${limit} ${limit === 1 ? "character" : "characters"}`;
  if (origin === "array") return `${limit} ${limit === 1 ? "entry" : "entries"}`;
  if (field.endsWith("Bytes")) return bytesText(limit);
  const unitMs = unitMsOf(field);
  return unitMs ? durationText(limit * unitMs) : String(limit);
}

/** Rewrites zod's own messages, and those that give a duration as a bare number. */
function expectation(field: string, issue: core.$ZodIssue): string {
  const isBare = unitMsOf(field) !== undefined && /\d$/.test(issue.message);
  if (!isBare && !/^(Too big|Too small|Invalid input)/.test(issue.message)) return issue.message;
  if (issue.code === "too_big")
    return `expected ${issue.inclusive ? "at most" : "less than"} ${quantity(field, issue.origin, Number(issue.maximum))}`;
  if (issue.code === "too_small")
    return `expected ${issue.inclusive ? "at least" : "more than"} ${quantity(field, issue.origin, Number(issue.minimum))}`;
  if (issue.code === "invalid_type" && issue.expected === "int")
    return field.endsWith("Seconds") ? "expected whole seconds" : "expected a whole number";
  if (issue.code === "invalid_type" && issue.expected === "number") return "expected a number";
  return issue.message;
}

export function fieldsAtFault(cause: unknown): FieldAtFault[] {
  if (cause instanceof ZodError)
    return cause.issues.map((issue) => {
      const field = issue.path.join(".") || "input";
      return { field, expected: expectation(field, issue) };
    });
  if (cause instanceof AdministrationError && cause.field !== null)
    return [{ field: cause.field, expected: cause.message }];
  return [];
}
