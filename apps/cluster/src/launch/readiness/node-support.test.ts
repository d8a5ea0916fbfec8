import { expect, test } from "vitest";
import { warnAboutNode } from "./node-support.ts";

test.each([
  ["20.20.2", "2026-12-01", ["Node.js 20 has had no security fixes since 2026-04-30"]],
  ["25.1.0", "2026-12-01", ["Node.js 25"]],
  ["22.12.0", "2026-12-01", []],
  ["22.12.0", "2027-05-01", ["Node.js 22"]],
  ["40.0.0", "2027-05-01", []],
])("Node.js %s on %s gets the warnings %j", (version, day, expected) => {
  const lines: string[] = [];
  warnAboutNode((line) => lines.push(line), version, Date.parse(day));
  expect(lines).toEqual(expected.map((text) => expect.stringContaining(text)));
});
