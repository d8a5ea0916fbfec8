import { expect, test } from "vitest";
import { bytesText, parseBytes } from "./bytes.ts";

test.each(["20GiB", "1.5GiB", "1TB", "64MiB", "1234567891B"])("%s comes back as it was typed", (text) => {
  expect(bytesText(parseBytes(text) ?? 0)).toBe(text);
});

test.each(["", "20", "-1GiB", "1 parsec", "9999999999999TiB"])("%j is no size", (text) => {
  expect(parseBytes(text)).toBeUndefined();
});
