import { expect, test } from "vitest";
import { sumFailures } from "./failure-sums.ts";

const hour = 3_600_000;
const row = (node: string, firstHour: number, lastHour: number, count: number) => ({
  component: "state-replica",
  node,
  cause: "signal SIGKILL",
  count,
  firstAt: new Date(firstHour * hour),
  lastAt: new Date(lastHour * hour),
});

test("failures of one cause on one node are summed over the hours, with the mean time between them", () => {
  const sums = sumFailures([row("node-1", 9, 9.5, 3), row("node-2", 4, 4, 1), row("node-1", 1.5, 1.5, 1)]);
  expect(sums).toEqual([
    {
      component: "state-replica",
      node: "node-1",
      cause: "signal SIGKILL",
      count: 4,
      meanBetweenMs: (8 * hour) / 3,
      lastAt: "1970-01-01T09:30:00.000Z",
    },
    {
      component: "state-replica",
      node: "node-2",
      cause: "signal SIGKILL",
      count: 1,
      meanBetweenMs: null,
      lastAt: "1970-01-01T04:00:00.000Z",
    },
  ]);
});
