/** Screening rules as administrators write and see them. */
import { rateScopes, type RuleAction, ruleActions, ruleModes } from "@redoubt/shared";
import { z } from "zod";

/** Screening rules. @limit Screening rules */
export const RULES_MAX = 500;
/** Characters of one rule's expression. @limit Screening rules */
const EXPRESSION_LENGTH_MAX = 4_000;
const HOUR_S = 3_600;

export const RULE_FILE_FORMAT = "redoubt-rules/1";

/** Text that the database stores unchanged, and that a terminal shows as it is. */
const plainText = (lengthMax: number) =>
  z
    .string("expected text")
    .max(lengthMax, `expected at most ${lengthMax} characters`)
    .refine((text) => !/(?![\t\r\n])[\p{Cc}\p{Cs}]/u.test(text), "expected no control characters");

const wholeNumber = (min: number, max: number) => {
  const expected = `expected a whole number from ${min} to ${max}`;
  return z.int(expected).min(min, expected).max(max, expected);
};

export const ruleNameSchema = z
  .string("expected a name")
  .regex(/^[a-z0-9][a-z0-9._-]{0,62}$/, "expected lower-case letters, digits, '.', '_' or '-', at most 63 characters");
export const ruleModeSchema = z.enum(ruleModes, `expected one of ${ruleModes.join(", ")}`);
const ruleRateSchema = z.strictObject({
  limit: wholeNumber(1, 100_000),
  seconds: wholeNumber(1, 24 * HOUR_S),
  per: z.enum(rateScopes, `expected one of ${rateScopes.join(", ")}`).default("client"),
});

export const ruleDefinitionSchema = z.strictObject({
  name: ruleNameSchema,
  description: plainText(500).default(""),
  expression: plainText(EXPRESSION_LENGTH_MAX),
  rate: ruleRateSchema.nullable().default(null),
  action: z.enum(ruleActions, `expected one of ${ruleActions.join(", ")}`),
  holdSeconds: wholeNumber(1, 12 * HOUR_S).default(HOUR_S),
  mode: ruleModeSchema.default("shadow"),
  expiresAt: z.iso
    .datetime({ offset: true, error: "expected a time such as 2030-01-31T12:00:00Z" })
    .overwrite((time) => (Number.isNaN(Date.parse(time)) ? time : new Date(time).toISOString()))
    .nullable()
    .default(null),
});
export type RuleDefinition = z.output<typeof ruleDefinitionSchema>;

/** The part of a rule that decides which requests match. */
export type RulePredicate = Pick<RuleDefinition, "expression" | "rate">;

export const ruleFileSchema = z.strictObject({
  format: z.literal(RULE_FILE_FORMAT, `expected "${RULE_FILE_FORMAT}"`),
  rules: z
    .array(ruleDefinitionSchema, "expected a list of rules")
    .max(RULES_MAX, `expected at most ${RULES_MAX} rules`),
});
export type RuleFile = z.output<typeof ruleFileSchema>;

/** The figures of a completed backtest of a rule's current expression and rate. */
export interface RuleBacktest {
  at: string;
  verified: { scanned: number; matched: number };
  quarantined: { scanned: number; matched: number };
}

export interface Rule extends RuleDefinition {
  revision: number;
  /** The action and the rate in words. */
  summary: string;
  isExpired: boolean;
  /** Where it was created: console, command line, API token or import. */
  origin: string;
  createdBy: string;
  createdAt: string;
  updatedBy: string;
  updatedAt: string;
  hits: number;
  lastHitAt: string | null;
  /** Requests on which its evaluation failed. */
  errors: number;
  lastError: string | null;
  /** Why the regulator does not apply it as shown. */
  problem: string | null;
  backtest: RuleBacktest | null;
  /** Newest first, since the regulator started. */
  recentHits: {
    requestId: string;
    operation: string;
    client: string;
    address: string;
    outcome: RuleAction;
    at: string;
  }[];
}

export interface RuleList {
  asOf: string;
  /** False while the regulator does not answer: the counts are then the last stored ones. */
  isRegulatorReachable: boolean;
  rules: Rule[];
}

export interface RuleChange {
  name: string;
  revision: number;
  change: "created" | "changed" | "removed";
  /** After the change; for a removal, before it. */
  definition: RuleDefinition;
  summary: string;
  by: string;
  reason: string | null;
  at: string;
}

export interface ExpressionCheck {
  /** Lines and columns start at 1; `start` and `end` are offsets. */
  error: { line: number; column: number; start: number; end: number; cause: string } | null;
  warnings: string[];
}

export interface RuleImport {
  created: string[];
  changed: string[];
  unchanged: string[];
  removed: string[];
  /** Rules that the file enforces, but that are in shadow mode because they have not been backtested. */
  shadowed: string[];
}
