import { expect, test } from "vitest";
import { nodeHasher } from "../../hasher.test-support.ts";
import { runSeed } from "../../scenario.ts";
import { MINORITY_WORLDS } from "./minority-down.ts";

const cases = Object.entries(MINORITY_WORLDS).flatMap(([name, alter]) =>
  [1, 2, 3].map((seed) => ({ name, alter, seed })),
);

test("an ordinary seed checks that clients are served while a minority is down", { timeout: 120_000 }, () => {
  const { violations, faults } = runSeed(17, nodeHasher, { adversaries: "plain" });
  expect([violations, faults.checkedBeforeHealing]).toEqual([[], 1]);
});

test.each(cases)(
  "$name, seed $seed",
  ({ alter, seed }) => expect(runSeed(seed, nodeHasher, { alter }).violations).toEqual([]),
  120_000,
);
