import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { allParts, usualParts } from "./parts.mjs";

/** For the checkout and Debian's packages. */
const PREPARATION_MINUTES = 10;

test("a job of the workflows outlasts the limits of its parts", () => {
  const workflow = readFileSync(new URL("../../.github/workflows/suite.yml", import.meta.url), "utf8");
  const available = Number(/timeout-minutes: (\d+)/.exec(workflow)?.[1]) - PREPARATION_MINUTES;
  const setUp = Number(allParts.find(({ name }) => name === "set-up")?.minutes);
  expect(usualParts.reduce((sum, { minutes }) => sum + minutes, 0)).toBeLessThanOrEqual(available);
  for (const { name, minutes } of allParts) expect(setUp + minutes, name).toBeLessThanOrEqual(available);
});

test("the manual describes every part", () => {
  const page = readFileSync(new URL("../../docs/internals/tests.md", import.meta.url), "utf8");
  const names = allParts.map(({ name }) => name.replace(/-\d$/, ""));
  expect(names.filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
});
