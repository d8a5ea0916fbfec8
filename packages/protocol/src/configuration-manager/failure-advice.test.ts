import { describe, expect, test } from "vitest";
import { adviseDegree as advise, type CountedFailures, DISCARDED, type FailureAdvice } from "./failure-advice.ts";

const MINUTE = 60_000;
const noon = Date.UTC(2026, 11, 3, 12);
const adviseDegree = (failures: readonly CountedFailures[], faultsMax: number): FailureAdvice =>
  advise(failures, faultsMax, (at) => (at < noon + 720 * MINUTE ? "3 December" : "4 December"));

const failed = (number: number, minutes: number, change: Partial<CountedFailures> = {}): CountedFailures => ({
  subject: `state-replica-${number}`,
  component: "state-replica",
  node: "node-1",
  cause: "signal SIGKILL",
  count: 1,
  firstAt: noon + minutes * MINUTE,
  lastAt: noon + minutes * MINUTE,
  ...change,
});

describe("the recommended fault tolerance", () => {
  test("is the most failures within one hour, with the servers and the time", () => {
    expect(adviseDegree([failed(1, 50), failed(3, 70), failed(2, 300)], 7)).toEqual({
      faults: 2,
      together: ["state-replica-1", "state-replica-3"],
      at: noon + 70 * MINUTE,
      sentence: "state-replica-1 and state-replica-3 failed within an hour on 3 December: tolerate 2.",
    });
  });

  test("is one if nothing failed, or no two servers failed within an hour", () => {
    expect(adviseDegree([], 7)).toMatchObject({
      faults: 1,
      sentence: "No failures so far: tolerate 1.",
    });
    const alone = [failed(1, 0), failed(2, 61), failed(2, 90, { count: 40 }), failed(2, 95, { cause: "silent" })];
    expect(adviseDegree(alone, 7)).toMatchObject({
      faults: 1,
      sentence: "state-replica-2 failed on 3 December, with no second failure within an hour: tolerate 1.",
    });
  });

  test("counts from the last of several failures as well as from the first", () => {
    const often = failed(1, 0, { count: 9, lastAt: noon + 55 * MINUTE });
    expect(adviseDegree([often, failed(2, 100)], 7).faults).toBe(2);
    expect(adviseDegree([often, failed(2, 116)], 7).faults).toBe(1);
  });

  test("is capped at the maximum, and says so", () => {
    const { faults, sentence } = adviseDegree([failed(1, 0), failed(2, 1), failed(3, 2)], 2);
    expect(faults).toBe(2);
    expect(sentence).toBe(
      "state-replica-1, state-replica-2 and state-replica-3 failed within an hour on 3 December: tolerate 2, the most that is possible.",
    );
  });

  test("ignores discarded servers, so that an attacker cannot control the cluster's size", () => {
    const discarded = [1, 2, 3].map((number) => failed(number, number, { cause: DISCARDED }));
    expect(adviseDegree(discarded, 7).faults).toBe(1);
  });
});
