import { execFileSync } from "node:child_process";
import { COMPONENTS } from "@redoubt/shared";
import { expect, test } from "vitest";
import { engineFlags } from "./engine-flags.ts";

// Several flags switch this off as a side effect.
test.each([...COMPONENTS, "console" as const])("V8 marks the heap of the %s in a thread of its own", (program) => {
  const args = [...engineFlags(program), "--print-flag-values", "--eval", "0"];
  expect(execFileSync(process.execPath, args, { encoding: "utf8" }).split("\n")).toContain("--concurrent-marking");
});
