import { expect, test } from "vitest";
import { detectorOf, hasTooManyStrikes, strikeKind } from "./strikes.ts";

const struck = (...kinds: string[]) =>
  hasTooManyStrikes(new Map(kinds.map((kind, index) => [`execution-server-${index} 1`, kind])));

test("a request is malformed when it failed in the same way on three distinct processes (ADR 0004)", () => {
  expect(struck("acceptance-test", "acceptance-test")).toBe(false);
  expect(struck("acceptance-test", "acceptance-test", "acceptance-test")).toBe(true);
});

test("a killed or silent process does not count together with two that lie", () => {
  expect(struck("crash", "acceptance-test", "acceptance-test")).toBe(false);
  expect(struck("deadline", "acceptance-test", "crash", "acceptance-test")).toBe(false);
});

test("five processes are enough, in whatever ways it failed there", () => {
  expect(struck("deadline", "acceptance-test", "crash", "acceptance-test", "crash")).toBe(true);
});

test("a worker crash and a process crash are one kind of failure", () => {
  expect(strikeKind("crash", "process-gone")).toBe(strikeKind("crash", "crash"));
  expect(strikeKind("crash", "thrown")).not.toBe(strikeKind("crash", "crash"));
  expect(strikeKind("deadline", "timeout")).toBe(strikeKind("deadline", "deadline"));
});

test("a timeout and a CPU limit are one kind of failure, since either may come first", () => {
  expect(strikeKind(detectorOf("cpu"), "cpu")).toBe(strikeKind(detectorOf("timeout"), "timeout"));
  expect(strikeKind(detectorOf("cpu"), "cpu")).not.toBe(strikeKind(detectorOf("crash"), "crash"));
});
