import { readdirSync, readFileSync } from "node:fs";
import { join, sep } from "node:path";
import { expect, test } from "vitest";
import { locate, sections } from "./navigation.ts";

const pages = readdirSync(join(import.meta.dirname, "../../app/(console)"), { recursive: true, encoding: "utf8" })
  .filter((file) => file.endsWith("page.tsx"))
  .map((file) => `/${file.split(sep).slice(0, -1).join("/")}`);

test("every page but the user's account and the manual belongs to a section, and every tab has a page", () => {
  expect(pages.filter((path) => locate(path) === undefined).sort()).toEqual(["/account", "/manual/[...path]"]);
  expect(sections.flatMap(({ tabs }) => tabs.map(({ href }) => href)).filter((href) => !pages.includes(href))).toEqual(
    [],
  );
});

test("the advice of every incident links to a page", () => {
  const folder = join(
    import.meta.dirname,
    "../../../../../packages/protocol/src/configuration-manager/incident-groups",
  );
  const sources = readdirSync(folder).filter((file) => /^advice.*(?<!test)\.ts$/.test(file));
  const text = sources.map((file) => readFileSync(join(folder, file), "utf8")).join("");
  const paths = [...text.matchAll(/path: "([^"#?]+)/g)].map(([, path]) => path as string);
  expect(paths.length).toBeGreaterThan(20);
  const fixed = pages.map((page) => page.replace(/\[.*/, "%"));
  expect(paths.filter((path) => !fixed.includes(path))).toEqual([]);
});

test.each([
  ["/", "Overview", "Overview"],
  ["/alerts", "Alerts", "Subscriptions"],
  ["/alerts/channels", "Alerts", "Channels"],
  ["/quarantine/ab12", "Quarantine", "Review"],
  ["/servers/state-replica-1", "Cluster", "Nodes"],
])("%s is under %s, %s", (path, section, tab) => {
  expect(locate(path)).toMatchObject({ section: { title: section }, tab: { title: tab } });
});

const docs = join(import.meta.dirname, "../../../../../docs");
const read = (page: string): string => readFileSync(join(docs, page), "utf8");

test("the manual lists the tabs of every section", () => {
  const lines = read("operate/console.md")
    .replace(/\[([^\]]+)\]\([^)]+\)/g, "$1")
    .split("\n");
  const rows = sections
    .filter(({ tabs }) => tabs.length > 1)
    .map(({ title, tabs }) => `| ${title} | ${tabs.map((tab) => tab.title).join(", ")} |`);
  expect(rows.filter((row) => !lines.includes(row))).toEqual([]);
});

test("the manual sends readers only to tabs that exist", () => {
  const existing = sections.flatMap(({ title, tabs }) => tabs.map((tab) => `*${title} → ${tab.title}*`));
  const named = readdirSync(docs, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".md"))
    .flatMap((page) => read(page).match(/\*\w+ → [\w ]+\*/g) ?? []);
  expect(named).not.toEqual([]);
  expect(named.filter((path) => !existing.includes(path))).toEqual([]);
});
