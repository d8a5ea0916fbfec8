/** A tiny language for tests of the core: `a` is true if the input's `object` is "a", and `get:a` only for `get`. */
import { fail, ok } from "@redoubt/shared";
import type { CompileExpression } from "../../rule-language.ts";

const PLACE = { line: 1, column: 2, start: 1, end: 2 };

export const compileExpression: CompileExpression = (expression) => {
  if (expression === "") return fail({ ...PLACE, cause: "empty" });
  const [object, ...operations] = expression.split(":").reverse();
  return ok({
    operations: operations.length > 0 ? operations : undefined,
    evaluate(scope) {
      if (object === "fails") return { ...PLACE, cause: "no such field" };
      if (object === "costly") scope.steps = -1;
      if (scope.steps < 0) return { ...PLACE, cause: "too costly", isTooCostly: true };
      return (scope.input as { object?: unknown }).object === object;
    },
  });
};
