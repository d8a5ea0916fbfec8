import { expect } from "vitest";
import { scratchFlags } from "../../tooling/setup/scratch.mjs";
import { reportOf } from "../harness/program.ts";
import { check, countFrom, scratch } from "../harness/suite.ts";

const cycles = countFrom("E2E_CYCLES", 6);

check(`the history is strictly serializable after ${cycles} random kills`, async () => {
  const report = await reportOf("e2e/torture/torture.ts", "--cycles", String(cycles), ...scratchFlags(scratch));
  expect(report).toMatchObject({ cycles, lost: 0, doubled: 0, serializable: true, unanswered: 0, harmed: 0 });
});
