import { expect, test } from "vitest";
import { portablePattern } from "./portable-pattern.ts";

test.each([
  [/^\d{3}-\d{4}$/, "^\\d{3}-\\d{4}$"],
  [/^[a-z0-9\-_]+$/, "^[a-z0-9\\-_]+$"],
  [/^@\w+#$/, "^@\\w+#$"],
  [/^[a-c]x$/i, "^[a-cA-C][xX]$"],
  [/^a.b$/s, "^a[\\s\\S]b$"],
  [/^\p{L}+$/u, "^\\p{L}+$"],
  [/^a$/g, "^a$"],
])("%s can be written as a Unicode pattern without flags", (expression, pattern) => {
  expect(portablePattern(expression)).toBe(pattern);
  const said = new RegExp(pattern, "u");
  for (const text of ["555-1234", "a_-9", "@me#", "Bx", "CX", "dx", "a\nb", "axb", "é", "a", ""])
    expect([text, said.test(text)]).toEqual([
      text,
      new RegExp(expression.source, expression.flags.replace("g", "")).test(text),
    ]);
});

test.each([/^a$/m, /[A-z]/i, /(a)\1/i, /é/i, /^{a}$/])("%s is left out rather than said wrongly", (expression) => {
  expect(portablePattern(expression)).toBeUndefined();
});
