import { expect, test } from "vitest";
import { durationText, parseDuration, settingValue } from "./duration.ts";

test.each([
  ["6h", 21_600_000, "6h"],
  [" 6 hours ", 21_600_000, "6h"],
  ["1h30m", 5_400_000, "90m"],
  ["1 d 1 h", 90_000_000, "25h"],
  ["1.1s", 1_100, "1100ms"],
  ["2w", 1_209_600_000, "14d"],
  ["0", 0, "0"],
])("%j is %i ms, written as %s", (typed, ms, text) => {
  expect([parseDuration(typed), durationText(ms), parseDuration(text)]).toEqual([ms, text, ms]);
});

test.each(["", "6", "h", "6M", "6 months", "-1h", "1,5h", "1h30", "1e3s", "x6h", "999999999999w"])(
  "%j is not guessed at",
  (typed) => expect(parseDuration(typed)).toBeUndefined(),
);

test("only a setting in milliseconds takes a duration", () => {
  expect(["6h", "5000", "none"].map((text) => settingValue("blockMs", text))).toEqual(["21600000", "5000", "none"]);
  expect(settingValue("keepSegments", "6h")).toBe("6h");
});
