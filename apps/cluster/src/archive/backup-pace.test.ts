import { expect, test } from "vitest";
import { isBehind } from "./backup-pace.ts";

const YIELD_S = 300;

/** Runs a backup that needs `workS` seconds, on a machine so busy that it works for a quarter of the time if it may rest. */
function backUp(workS: number) {
  const minutes: number[] = [];
  let [doneS, elapsedS] = [0, 0];
  for (; doneS < workS; elapsedS++) {
    const thirds = (3 * doneS) / workS;
    const [step, share] = thirds < 2 ? (["saving", thirds / 2] as const) : (["verifying", thirds - 2] as const);
    const workedS = isBehind(step, share, elapsedS, YIELD_S) ? 1 : 0.25;
    const minute = Math.floor(elapsedS / 60);
    minutes[minute] = (minutes[minute] ?? 0) + workedS;
    doneS += workedS;
  }
  return { elapsedS, busiestShare: Math.max(...minutes) / 60 };
}

test("a backup that has time rests throughout", () => {
  expect(backUp(150)).toEqual({ elapsedS: 600, busiestShare: 0.25 });
});

test("a larger backup works evenly, and ends in time", () => {
  const { elapsedS, busiestShare } = backUp(300);
  expect(Math.abs(elapsedS - 3 * YIELD_S)).toBeLessThan(5);
  expect(busiestShare).toBeCloseTo(0.5, 1);
});

test("a backup that cannot end in time loses less than the first period", () => {
  expect(backUp(1_200).elapsedS).toBeLessThan(1_200 + YIELD_S);
});
