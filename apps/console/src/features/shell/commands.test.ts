import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { allCommands, findCommands } from "./commands.ts";
import { locate } from "./navigation.ts";

const everything = allCommands.flatMap(({ needs }) => needs ?? []);
const titlesOf = (typed: string, permissions = everything, hasTour = false): string[] =>
  findCommands(typed, permissions, hasTour).map(({ title }) => title);

test.each([
  ["back up", ["Back up now"]],
  ["schedule back", ["Schedule backups"]],
  ["Rotate key…", ["Rotate a client's key"]],
  ["  API  tok ", ["Create an API token", "Revoke an API token", "People"]],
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

const features = join(import.meta.dirname, "..");
const source = readdirSync(features, { recursive: true, encoding: "utf8" })
  .filter((file) => /(?<!\.test)\.tsx?$/.test(file))
  .map((file) => readFileSync(join(features, file), "utf8"))
  .join();

test("every change that the console can make is found", () => {
  const listed = allCommands.flatMap(({ calls = "" }) => calls.split(" "));
  const used = [...source.matchAll(/(\w+)\s*\.(\w+)\s*\.mutationOptions\(/g)];
  expect(used.length).toBeGreaterThan(80);
  const missing = used.filter(
    ([, subject, verb]) => ![verb, "*"].some((each) => listed.includes(`${subject}.${each}`)),
  );
  expect(
    missing.map(([call]) => call),
    "add them to actions.ts",
  ).toEqual([]);
});

test("every command leads to a page, and every action to a dialog or a section", () => {
  for (const { href } of allCommands) {
    const { pathname, searchParams, hash } = new URL(href, "http://localhost");
    if (pathname !== "/account") expect(locate(pathname), href).toBeDefined();
    if (hash !== "") expect(source.includes(`id="${hash.slice(1)}"`), href).toBe(true);
    const name = searchParams.get("action");
    if (name !== null)
      expect(new RegExp(`(\\baction(=| !== )|<SetUpRow\\s+name=)"${name}"`).test(source), href).toBe(true);
  }
});
