import { appendFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { testFolder } from "../../../../../tooling/test/test-folder.test-support.ts";
import { LogOutput } from "./log-output.ts";

test("only new and complete lines are copied, also after a rotation", () => {
  const scratch = testFolder();
  const file = join(scratch, "a.log");
  writeFileSync(file, "of the previous container\n");
  const written: string[] = [];
  const output = new LogOutput(scratch, (lines) => written.push(String(lines)));
  appendFileSync(file, "one\ntw");
  output.copy();
  appendFileSync(file, "o\n");
  output.copy();
  writeFileSync(file, "three\n");
  output.copy();
  output.copy();
  expect(written).toEqual(["one\n", "two\n", "three\n"]);
});
