import { expect, test } from "vitest";
import { ExpectedSlowdowns } from "./expected-slowdowns.ts";

const within = (second: number, periods: number[][]) =>
  periods.some(([from = 0, to = 0]) => from <= second && second < to);

test.each([
  { name: "without planned work is reported at once", planned: [], slow: [[10, 50]], reported: [[10, 50]] },
  { name: "that passes during a rejuvenation is not", planned: [[0, 900]], slow: [[360, 401]], reported: [] },
  { name: "that is confirmed just after the work is not", planned: [[0, 100]], slow: [[130, 190]], reported: [] },
  { name: "that lasts is reported during the work", planned: [[0, 900]], slow: [[10, 500]], reported: [[130, 500]] },
  { name: "from before the work stays reported", planned: [[20, 900]], slow: [[10, 500]], reported: [[10, 500]] },
  { name: "long after the work is reported at once", planned: [[0, 100]], slow: [[160, 190]], reported: [[160, 190]] },
  {
    name: "that returns is timed anew",
    planned: [[0, 900]],
    slow: [
      [10, 50],
      [300, 340],
    ],
    reported: [],
  },
])("a slowdown $name", ({ planned, slow, reported }) => {
  const slowdowns = new ExpectedSlowdowns();
  for (let second = 0; second < 1_000; second++) {
    const get = { operation: "get", slow: within(second, slow) ? { p50Ms: 240, usualMs: 8 } : undefined };
    const found = slowdowns.observe([get, { operation: "list" }], within(second, planned), second * 1_000);
    expect(found, `second ${second}`).toEqual(within(second, reported) ? [get] : []);
  }
});
