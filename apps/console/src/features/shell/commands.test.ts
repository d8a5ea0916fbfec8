import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { allCommands, findCommands } from "./commands.ts";
import { locate } from "./navigation.ts";

const everything = allCommands.flatMap(({ needs }) => needs ?? []);
const titlesOf = (typed: string, permissions = everything, hasTour = false): string[] =>
  findCommands(typed, permissions, hasTour).map(({ title }) => title);

test.each([
  ["back", ["Back up now", "Storage"]],
  ["  API  tok ", ["Create an API token", "People"]],
  ["allowlist", ["Blocks"]],
  ["node-1", []],
  ["client mallory", []],
  [" ", []],
])("%j finds %j", (typed, titles) => expect(titlesOf(typed)).toEqual(titles));

test("only what the role may do and the cluster offers is found", () => {
  expect(titlesOf("back", [])).toEqual(["Storage"]);
  expect(titlesOf("audit", [])).toEqual([]);
  expect([titlesOf("tour"), titlesOf("tour", everything, true)]).toEqual([[], ["Show the tour"]]);
});

test("every command leads to a page, and every action to a dialog", () => {
  const features = join(import.meta.dirname, "..");
  const source = readdirSync(features, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".tsx"))
    .map((file) => readFileSync(join(features, file), "utf8"))
    .join();
  for (const { href } of allCommands) {
    const { pathname, searchParams } = new URL(href, "http://localhost");
    if (pathname !== "/account") expect(locate(pathname), href).toBeDefined();
    const name = searchParams.get("action");
    if (name !== null)
      expect(new RegExp(`(useAction\\(|\\saction(=| !== )|<SetUpRow\\s+name=)"${name}"`).test(source), href).toBe(true);
  }
});
