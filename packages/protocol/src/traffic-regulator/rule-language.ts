/** The port through which the regulator compiles and evaluates the expressions of screening rules (ADR 0032). */
import type { Result } from "@redoubt/shared";
import { parsedInput } from "../parsed-input.ts";

/** What a rule can see of a request. */
export interface RuleRequest {
  readonly operation: string;
  /** The principal: a client's id, `user:<id>` or `anonymous:<address>`. */
  readonly clientId: string;
  /** Normalised: an IPv6 host is its /64. */
  readonly address: string;
  /** As it was sent. */
  readonly inputText: string;
}

/** The request's input as handlers see it. */
export type NormalInputOf = (request: RuleRequest) => string;

/** Evaluation steps that the enforced rules may spend on one request. Rules that only count get as many again. @limit Screening rules */
export const RULE_STEPS_MAX = 5_000_000;

let scopes = 0;

/** The evaluation of all rules on one request. They share the parsed input, derived values and the budget. */
export class RuleScope {
  readonly request: RuleRequest;
  readonly roles: readonly string[];
  /** Steps left; negative once the budget is exhausted. */
  steps = RULE_STEPS_MAX;
  /** Unique in the process, so that values derived from another request are never reused. */
  readonly serial = ++scopes;
  readonly #normalInputOf: NormalInputOf;
  #input: unknown;

  constructor(
    request: RuleRequest,
    roles: readonly string[],
    normalInputOf: NormalInputOf = ({ inputText }) => inputText,
  ) {
    this.#normalInputOf = normalInputOf;
    this.request = request;
    this.roles = roles;
  }

  get input(): unknown {
    this.#input ??= parsedInput(this.#normalInputOf(this.request));
    return this.#input;
  }
}

/** An error in an expression, or in its evaluation. Lines and columns start at 1. */
export interface ExpressionError {
  readonly line: number;
  readonly column: number;
  /** Offsets in the expression. */
  readonly start: number;
  readonly end: number;
  /** It never quotes a request. */
  readonly cause: string;
  /** The evaluation ran out of steps. */
  readonly isTooCostly?: boolean;
}

export const expressionErrorText = ({ line, column, cause }: ExpressionError): string =>
  `line ${line}, column ${column}: ${cause}`;

/** Values of a request that several rules test, such as the text of every line: one step from each value of the parent. */
export type Operand = {
  /** Operands with the same key have the same values. */
  readonly key: string;
  readonly parent?: Operand;
} & (
  | { readonly kind: "field"; readonly name: string; readonly isOptional: boolean }
  /** The items of a list, or the keys of a map. */
  | { readonly kind: "items" }
  /** `derive` returns undefined if it fails. */
  | { readonly kind: "derived"; readonly derive: (scope: RuleScope, parent: unknown) => unknown }
);

/** A cheap test of an operand's values. A value of the wrong type passes, because the rule has to report it. */
export type Prefilter = { readonly operand: Operand } & (
  | { readonly kind: "equals"; readonly value: unknown }
  | { readonly kind: "range"; readonly min: number; readonly max: number }
  /** In any case. */
  | { readonly kind: "contains"; readonly text: string }
);

export interface CompiledExpression {
  /** If no value passes any of them, the expression is false and has no error. Undefined: it must be evaluated. */
  readonly prefilters?: readonly Prefilter[] | undefined;
  /** The only operations for which it can be true; undefined: any. */
  readonly operations: readonly string[] | undefined;
  /** Only for a request to one of those operations. Never throws. */
  evaluate(scope: RuleScope): boolean | ExpressionError;
}

/** A pure function. It never throws. */
export type CompileExpression = (expression: string) => Result<CompiledExpression, ExpressionError>;
