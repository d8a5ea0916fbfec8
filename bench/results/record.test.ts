import { expect, test } from "vitest";
import { reportIn, textOf } from "./record.mjs";

test("the report is what follows the text, also when a target was missed", () => {
  expect(reportIn('Missed: p95\n{"missed":["p95"]}\n')).toEqual({ missed: ["p95"] });
  expect(reportIn('{"example":"conduit"}\n{"example":"bank"}\n')).toHaveLength(2);
});

test("a benchmark that failed has no report", () => {
  expect(() => reportIn('{"error":"the disk is full"}\n')).toThrow("the disk is full");
  for (const output of ["", '{"round":1}\nKilled\n']) expect(() => reportIn(output)).toThrow("without a report");
});

test("the file keeps counts exactly, and four digits of other numbers", () => {
  const machine = { cpu: 'A "fast" one', cores: 2, memoryGiB: 24, node: "v20" };
  const run = { command: "npm run bench", commit: "0123abcd", date: "2027-01-04", machine, minutes: 3 };
  const text = textOf({ idle: { ...run, report: { bytes: 1_234_567, ratio: 1 / 3 } } });
  expect(JSON.parse(text)).toEqual({ idle: { ...run, report: { bytes: 1_234_567, ratio: 0.3333 } } });
});
