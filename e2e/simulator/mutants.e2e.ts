import { expect } from "vitest";
import { reportOf } from "../harness/program.ts";
import { check } from "../harness/suite.ts";

check("the simulator detects every mutant of the protocol", async () => {
  const { caught, missed } = await reportOf("tooling/mutants/run.mjs", "--seconds", "600");
  expect(missed).toEqual([]);
  expect(caught).toBeGreaterThan(0);
});
