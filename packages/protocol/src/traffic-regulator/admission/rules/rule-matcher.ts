/** Decides whether one rule matches a request. The regulator enforces with it, and the manager backtests with it. */
import { isSystemPrincipal, type RuleRate } from "@redoubt/shared";
import type { CompiledExpression, ExpressionError, Guard, RuleRequest, RuleScope } from "../../rule-language.ts";
import { RateLimiter } from "../../fairness/index.ts";

export interface RuleMatch {
  readonly isMatch: boolean;
  readonly error: ExpressionError | undefined;
  /** For a match of a rate rule: how long the sender has to wait. */
  readonly retryAfterMs: number;
}

const NO_MATCH: RuleMatch = { isMatch: false, error: undefined, retryAfterMs: 0 };

/** Rules do not apply to the cluster's own requests: genesis, scheduled operations, effects and token checks. */
export const isScreened = ({ operation, clientId }: Pick<RuleRequest, "operation" | "clientId">): boolean =>
  !operation.startsWith("$") && !isSystemPrincipal(clientId);

export class RuleMatcher {
  readonly operations: readonly string[] | undefined;
  readonly guards: readonly Guard[] | undefined;
  readonly #expression: CompiledExpression;
  readonly #per: RuleRate["per"] | undefined;
  readonly #limiter: RateLimiter | undefined;

  constructor(expression: CompiledExpression, rate: RuleRate | undefined) {
    this.operations = expression.operations;
    this.guards = expression.guards;
    this.#expression = expression;
    this.#per = rate?.per;
    this.#limiter = rate && new RateLimiter(rate);
  }

  appliesTo(operation: string): boolean {
    return this.operations?.includes(operation) ?? true;
  }

  /**
   * An expression that fails, such as on a missing field, is false. One that runs out of steps is true: otherwise a
   * sender could evade any rule by padding its input.
   */
  match(scope: RuleScope, nowMs: number): RuleMatch {
    const value = this.#expression.evaluate(scope);
    if (value === false) return NO_MATCH;
    const error = value === true ? undefined : value;
    if (error && !error.isTooCostly) return { isMatch: false, error, retryAfterMs: 0 };
    if (!this.#limiter) return { isMatch: true, error, retryAfterMs: 0 };
    const { clientId, address } = scope.request;
    const sender = this.#per === "client" ? clientId : this.#per === "address" ? address : "";
    const retryAfterMs = this.#limiter.take(sender, nowMs);
    return { isMatch: retryAfterMs > 0, error, retryAfterMs };
  }
}
