import { expect, test } from "vitest";
import { warnAboutNode } from "./node-support.ts";

test.each([
  ["26.1.0", "2029-04-01", []],
  ["26.1.0", "2029-05-01", ["Node.js 26 has had no security fixes since 2029-04-30"]],
  ["40.0.0", "2029-05-01", []],
])("Node.js %s on %s gets the warnings %j", (version, day, expected) => {
  const lines: string[] = [];
  warnAboutNode((line) => lines.push(line), version, Date.parse(day));
  expect(lines).toEqual(expected.map((text) => expect.stringContaining(text)));
});
