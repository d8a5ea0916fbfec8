import { existsSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";

test("every baseline that is started by name has a program", () => {
  const source = ["systems.mjs", "rows/measure.mjs"]
    .map((file) => readFileSync(new URL(`../../${file}`, import.meta.url), "utf8"))
    .join("");
  const names = Array.from(source.matchAll(/(?:startPeer\(\s*"|"(?=express-))([^"]+)"/g), ([, name]) => name);
  expect(names).toEqual(expect.arrayContaining(["unchecked-baseline", "express-conduit", "express-rows"]));
  expect(names.filter((name) => !existsSync(new URL(`${name}.ts`, import.meta.url)))).toEqual([]);
});
