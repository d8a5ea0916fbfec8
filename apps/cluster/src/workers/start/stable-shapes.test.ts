import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { withStableShapes } from "./stable-shapes.ts";

test("only literals that extend a copy get an empty spread, and they keep their value", () => {
  const code = "const { ...rest } = a; [{ ...a, b: { ...a,\n c: 2 } }, { ...rest }, { b: 1, ...a }, '{ ...a, b }']";
  const converted = withStableShapes(code);
  expect(converted).toBe(
    "const { ...rest } = a; [{ ...0, ...a, b: { ...0, ...a,\n c: 2 } }, { ...rest }, { b: 1, ...a }, '{ ...a, b }']",
  );
  const context = () => ({ a: JSON.parse('{"b":0,"__proto__":1}') as unknown });
  expect(JSON.stringify(runInNewContext(converted, context()))).toBe(JSON.stringify(runInNewContext(code, context())));
});
