import { expect, test } from "vitest";
import { sizesOf } from "./sizes.ts";

test("a group with a quorum is offered 3, 5 or 7 servers, and 5 means five servers", () => {
  expect(sizesOf({ unit: "faults", wanted: 3, maximum: 7 })).toEqual([
    { value: "3", label: "3 servers, tolerates 1 fault" },
    { value: "5", label: "5 servers, tolerates 2 faults" },
    { value: "7", label: "7 servers, tolerates 3 faults" },
  ]);
});

test("the current size is among the choices, and a group without a quorum has every size", () => {
  expect(sizesOf({ unit: "faults", wanted: 9, maximum: 7 }).map(({ value }) => value)).toEqual(["3", "5", "7", "9"]);
  expect(sizesOf({ unit: "count", wanted: 1, maximum: 2 }).map(({ label }) => label)).toEqual([
    "1 server, tolerates no faults",
    "2 servers, tolerates 1 fault",
  ]);
});
