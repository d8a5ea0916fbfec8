import { expect, test } from "vitest";
import { oneTimeCode } from "./one-time-code.ts";

/** Base32 of "12345678901234567890", the key of RFC 6238's examples, whose last six digits these are. */
const key = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ";

test.each([
  [59, "287082"],
  [1_111_111_109, "081804"],
  [20_000_000_000, "353130"],
])("the code at %i s is the one of the standard", (seconds, code) => {
  expect(oneTimeCode(key, seconds * 1000)).toBe(code);
});
