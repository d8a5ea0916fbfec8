import { expect, test } from "vitest";
import { type CounterAccess, wrongReads } from "./stale-reads.ts";

const access =
  (kind: CounterAccess["kind"]) =>
  (value: number, startedAt: number, endedAt: number): CounterAccess => ({
    counter: "a",
    kind,
    value,
    startedAt,
    endedAt,
  });
const [read, write] = [access("read"), access("write")];

test("a read during a write may return either value", () => {
  expect(wrongReads([write(1, 0, 10), read(0, 1, 2), read(1, 3, 4), read(1, 11, 12)])).toEqual([]);
});

test("a read behind a finished write or read is found, and so is one from the future", () => {
  expect(wrongReads([write(1, 0, 1), read(0, 2, 3)])).toEqual(["a was read as 0 after it had been 1"]);
  expect(wrongReads([write(1, 0, 10), read(1, 1, 2), read(0, 3, 4)])).toHaveLength(1);
  expect(wrongReads([read(1, 0, 1), write(1, 2, 3)])).toEqual(["a was read as 1 before that was written"]);
});
