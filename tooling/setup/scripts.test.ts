import { expect, test } from "vitest";
import { scripts } from "./scripts.mjs";

test("a script that starts a cluster has the console built, without which none gets ready", () => {
  const withCluster = Object.entries(scripts).filter(([, { takesScratch }]) => takesScratch);
  expect(withCluster.map(([name]) => name)).toContain("bench");
  expect(withCluster.filter(([, { prepares }]) => prepares !== "all")).toEqual([]);
});
