/** The expression language of screening rules: a subset of CEL, with RE2 patterns (docs/security/rules.md, ADR 0032). */
export { compileExpression } from "./expression.ts";
export { checkInputFields } from "./input-fields.ts";
