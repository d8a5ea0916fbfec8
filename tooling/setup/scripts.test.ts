import { expect, test } from "vitest";
import { furtherParts, usualParts } from "../test/parts.mjs";
import { scripts } from "./scripts.mjs";

test("a script that starts a cluster has the console built, without which none gets ready", () => {
  const withCluster = Object.entries(scripts).filter(([, { takesScratch }]) => takesScratch);
  expect(withCluster.map(([name]) => name)).toContain("bench");
  expect(withCluster.filter(([, { prepares }]) => prepares !== "all")).toEqual([]);
});

test("the parts of the suite that npm run e2e names are there", () => {
  const named = String(scripts.e2e?.program.at(-1)).split(",");
  expect([...usualParts, ...furtherParts].map(({ name }) => name)).toEqual(expect.arrayContaining(named));
});
