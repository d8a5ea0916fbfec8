/** Decides whether one rule matches a request. The regulator enforces with it, and the manager backtests with it. */
import { isSystemPrincipal, type RuleRate } from "@redoubt/shared";
import { RateLimiter } from "../../fairness/index.ts";
import type { CompiledExpression, ExpressionError, Prefilter, RuleRequest, RuleScope } from "../../rule-language.ts";

export interface RuleMatch {
  readonly isMatch: boolean;
  readonly error: ExpressionError | undefined;
  /** For a match of a rate rule: how long the sender has to wait. */
  readonly retryAfterMs: number;
  /** The expression is true, and the rule's rate allows the request. */
  readonly isWithinRate?: boolean;
}

const NO_MATCH: RuleMatch = { isMatch: false, error: undefined, retryAfterMs: 0 };

/** Rules do not apply to the cluster's own requests: genesis, scheduled operations, effects and token checks. */
export const isScreened = ({ operation, clientId }: Pick<RuleRequest, "operation" | "clientId">): boolean =>
  !operation.startsWith("$") && !isSystemPrincipal(clientId);

export class RuleMatcher {
  readonly operations: readonly string[] | undefined;
  readonly prefilters: readonly Prefilter[] | undefined;
  readonly #expression: CompiledExpression;
  readonly #per: RuleRate["per"] | undefined;
  readonly #limiter: RateLimiter | undefined;

  constructor(expression: CompiledExpression, rate: RuleRate | undefined) {
    this.operations = expression.operations;
    this.prefilters = expression.prefilters;
    this.#expression = expression;
    this.#per = rate?.per;
    this.#limiter = rate && new RateLimiter(rate);
  }

  appliesTo(operation: string): boolean {
    return this.operations?.includes(operation) ?? true;
  }

  /** Tests the request, and counts it against the rule's rate at once. */
  match(scope: RuleScope, nowMs: number): RuleMatch {
    const match = this.test(scope, nowMs);
    if (match.isWithinRate) this.charge(scope.request, nowMs);
    return match;
  }

  /**
   * An expression that fails, such as on a missing field, is false. One that runs out of steps is true: otherwise a
   * sender could evade any rule by padding its input.
   */
  test(scope: RuleScope, nowMs: number): RuleMatch {
    const value = this.#expression.evaluate(scope);
    if (value === false) return NO_MATCH;
    const error = value === true ? undefined : value;
    if (error && !error.isTooCostly) return { isMatch: false, error, retryAfterMs: 0 };
    if (!this.#limiter) return { isMatch: true, error, retryAfterMs: 0 };
    const retryAfterMs = this.#limiter.waitMs(this.#senderOf(scope.request), nowMs);
    return { isMatch: retryAfterMs > 0, error, retryAfterMs, isWithinRate: retryAfterMs === 0 };
  }

  charge(request: RuleRequest, nowMs: number): void {
    this.#limiter?.take(this.#senderOf(request), nowMs);
  }

  #senderOf({ clientId, address }: RuleRequest): string {
    return this.#per === "client" ? clientId : this.#per === "address" ? address : "";
  }
}
