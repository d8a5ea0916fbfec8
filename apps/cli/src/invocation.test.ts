import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { testFolder } from "../../../tooling/test/test-folder.test-support.ts";
import { programFor } from "./invocation.ts";

test("a suggested command starts this installation from the user's shell", () => {
  const root = testFolder();
  const [script, local, global] = [
    join(root, "clone/main.mjs"),
    join(root, "clone/node_modules/.bin"),
    join(root, "bin"),
  ];
  for (const folder of [local, global]) mkdirSync(folder, { recursive: true });
  for (const file of [script, join(root, "redoubt")]) writeFileSync(file, "");
  expect(programFor(script, { path: global, folder: root })).toBe(`node ${script}`);
  for (const folder of [local, global]) symlinkSync(script, join(folder, "redoubt"));
  expect(programFor(script, { path: global, folder: root })).toBe("redoubt");
  expect(programFor(script, { path: local, folder: join(root, "clone/docs") }), "npm start").toBe("npx redoubt");
  expect(programFor(script, { path: `${root}:${global}`, folder: root }), "another is first").toBe(`${local}/redoubt`);
});
