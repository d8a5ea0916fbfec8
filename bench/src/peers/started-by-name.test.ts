import { existsSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";

test("every baseline that is started by name has a program", () => {
  const source = readFileSync(new URL("../../systems.mjs", import.meta.url), "utf8");
  const names = Array.from(source.matchAll(/startPeer\(\s*"([^"]+)"/g), ([, name]) => name);
  expect(names).toContain("unchecked-baseline");
  expect(names.filter((name) => !existsSync(new URL(`${name}.ts`, import.meta.url)))).toEqual([]);
});
