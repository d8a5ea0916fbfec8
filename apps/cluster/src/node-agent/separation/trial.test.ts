import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { useScratch } from "../../adapters/testing/scratch.test-support.ts";
import { SANDBOX_PROGRAMS } from "../../workers/sandbox.ts";
import { problemOf } from "./trial.ts";

const scratch = useScratch();

test("a program that this user may not execute is a cause, and not a trial to repeat", async () => {
  const program = join(scratch.path, "bwrap");
  writeFileSync(program, "", { mode: 0o644 });
  const trial = { wrapper: [program], needs: [], hasWorkers: false, programs: SANDBOX_PROGRAMS };
  expect(await problemOf(trial)).toBe(`${program} is not executable`);
});
