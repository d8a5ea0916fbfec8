import { expect, test } from "vitest";
import { decodeTextFile, parseJsonFile } from "./text-file.ts";

const TEXT = '{"name":"Zoë"}\r\n';

test.each([
  ["UTF-8", Buffer.from(TEXT)],
  ["UTF-8 with a byte-order mark", Buffer.from(`\ufeff${TEXT}`)],
  ["UTF-16LE", Buffer.from(`\ufeff${TEXT}`, "utf16le")],
  ["UTF-16BE", Buffer.from(`\ufeff${TEXT}`, "utf16le").swap16()],
])("a file in %s is decoded", (_name, bytes) => {
  expect(decodeTextFile(bytes)).toBe(TEXT);
  expect(parseJsonFile(bytes)).toEqual({ name: "Zoë" });
});

test("JSON that an editor has saved as Windows-1252 is refused", () => {
  expect(() => parseJsonFile(Buffer.from(TEXT, "latin1"))).toThrow("save it as UTF-8");
});
