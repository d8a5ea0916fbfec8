import fc from "fast-check";
import { expect, it } from "vitest";
import { fromBase64, toBase64 } from "./base64.ts";

it("base64 equals Node's without the padding, and decodes to the same bytes", () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 70 }), (bytes) => {
      const text = toBase64(bytes);
      expect(text).toBe(Buffer.from(bytes).toString("base64").replaceAll("=", ""));
      expect(fromBase64(text)).toEqual(bytes);
    }),
    { seed: 1, numRuns: 300, examples: [[new Uint8Array()], [Uint8Array.of(255, 255, 255, 255)]] },
  );
});
