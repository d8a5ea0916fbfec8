import { readdirSync } from "node:fs";
import { dirname } from "node:path";
import { expect, test } from "vitest";
import { allParts } from "../test/parts.mjs";
import { partsNamed } from "../test/plan.mjs";
import { scripts } from "./scripts.mjs";

test("a script that starts a cluster has the console built, without which none gets ready", () => {
  const withCluster = Object.entries(scripts).filter(([, { takesScratch }]) => takesScratch);
  expect(withCluster.map(([name]) => name)).toContain("bench");
  expect(withCluster.filter(([, { prepares }]) => prepares !== "all")).toEqual([]);
});

test("the parts of the suite that npm run e2e names are there", () => {
  const named = String(scripts.e2e?.program.at(-1)).split(",");
  expect(() => partsNamed(allParts, named)).not.toThrow();
});

test("every end-to-end test belongs to a part, and every part has one", () => {
  const files = readdirSync(new URL("../../e2e", import.meta.url), { recursive: true, encoding: "utf8" }).filter(
    (file) => file.endsWith(".e2e.ts"),
  );
  const paths = allParts.flatMap(({ e2e }) => e2e ?? []);
  const holds = (path: string, file: string): boolean => file === `${path}.e2e.ts` || dirname(file) === path;
  expect(files.filter((file) => !paths.some((path) => holds(path, file)))).toEqual([]);
  expect(paths.filter((path) => !files.some((file) => holds(path, file)))).toEqual([]);
});
