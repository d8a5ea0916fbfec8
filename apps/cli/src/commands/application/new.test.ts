import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { testFolder } from "../../../../../tooling/test/test-folder.test-support.ts";
import { makeService } from "./new.ts";

let folder = "";
beforeEach(() => {
  folder = testFolder();
});

const root = new URL("../../../../../", import.meta.url);
const read = (path: string | URL): string => readFileSync(path, "utf8");

test("a new service has the name of its folder and imports the installed package", () => {
  const files = makeService(join(folder, "my-service"));
  const texts = files.map((file) => read(join(folder, "my-service", file)));
  expect(texts[files.indexOf("contract.ts")]).toContain('name: "my-service"');
  expect(texts[files.indexOf("service.test.ts")]).toContain('from "redoubt/test"');
  expect(texts.filter((text) => /@redoubt|starter/.test(text))).toEqual([]);
});

test("its tools have the versions that this release was tested with", () => {
  makeService(join(folder, "shop"));
  const made = JSON.parse(read(join(folder, "shop", "package.json")));
  const own = JSON.parse(read(new URL("package.json", root)));
  const { redoubt, ...others } = { ...made.dependencies, ...made.devDependencies };
  expect({ ...own.dependencies, ...own.devDependencies }).toMatchObject(others);
  expect(redoubt).toMatch(/^file:\.\./);
});

test("a folder in which the package was installed keeps what npm wrote there", () => {
  const target = join(folder, "shop");
  mkdirSync(join(target, "node_modules"), { recursive: true });
  const present = {
    type: "commonjs",
    author: "ada",
    version: "3.0.0",
    scripts: { test: "exit 1", lint: "x", start: "mine" },
    dependencies: { pg: "8" },
  };
  writeFileSync(join(target, "package.json"), JSON.stringify(present));
  makeService(target);
  expect(JSON.parse(read(join(target, "package.json")))).toMatchObject({
    name: "shop",
    type: "module",
    author: "ada",
    version: "3.0.0",
    scripts: { test: "vitest run", lint: "x", start: "mine" },
    dependencies: { pg: "8", redoubt: expect.stringMatching(/^file:/) },
  });
});

test.each([
  ["My Service", "invalid folder name My Service: use lowercase"],
  ["taken", "is not empty (it contains .gitignore)"],
])("a service cannot be made in %j", (name, message) => {
  makeService(join(folder, "taken"));
  expect(() => makeService(join(folder, name))).toThrow(message);
});
