import { describe, expect, test } from "vitest";
import { judgeLateness, type LatenessQuestion, type ProcessorUse } from "./judgement.ts";

const idle: ProcessorUse = { spanMs: 1_500, usedMs: 15, waitedMs: 5, stoppedMs: 0, contendedShare: 0.1 };
const question = (
  use: Partial<ProcessorUse> | undefined,
  change: Partial<LatenessQuestion> = {},
): LatenessQuestion => ({
  use: use && { ...idle, ...use },
  ownLagMs: 1,
  elapsedMs: 2_150,
  limitMs: 2_000,
  isOvertaken: false,
  ...change,
});

describe("a server that is late", () => {
  test("could have answered if it was idle on a machine with spare CPU", () =>
    expect(judgeLateness(question({}))).toBe("stood-still"));

  test("was starved when its threads waited for a CPU", () =>
    expect(judgeLateness(question({ waitedMs: 1_200 }))).toBe("starved"));

  test("was starved if its machine had no spare CPU, since others may have kept it waiting", () =>
    expect(judgeLateness(question({ contendedShare: 0.9 }))).toBe("starved"));

  test("is not judged by a regulator that was late itself", () => {
    expect(judgeLateness(question({}, { ownLagMs: 400 }))).toBe("starved");
    expect(judgeLateness(question(undefined, { ownLagMs: 400 }))).toBe("starved");
  });

  test("is known to be stopped however busy the machine is", () =>
    expect(judgeLateness(question({ stoppedMs: 1_300, waitedMs: 0, contendedShare: 1 }))).toBe("frozen"));

  test("is held to its deadline if there are no CPU readings", () =>
    expect(judgeLateness(question(undefined))).toBe("stood-still"));

  test("gets a long but bounded wait on a busy machine where it makes no progress", () => {
    const busy = { contendedShare: 1 };
    expect(judgeLateness(question(busy, { elapsedMs: 19_000 }))).toBe("starved");
    expect(judgeLateness(question(busy, { elapsedMs: 21_000 }))).toBe("stood-still");
    const striving = { ...busy, waitedMs: 1_300 };
    expect(judgeLateness(question(striving, { elapsedMs: 21_000 }))).toBe("starved");
    expect(judgeLateness(question(striving, { elapsedMs: 21_000, isOvertaken: true }))).toBe("stood-still");
    const looping = { ...striving, usedMs: 20_000 };
    expect(judgeLateness(question(looping, { elapsedMs: 21_000 }))).toBe("stood-still");
  });
});
