import { readdirSync } from "node:fs";
import { join, sep } from "node:path";
import { expect, test } from "vitest";
import { locate, sections } from "./navigation.ts";

const pages = readdirSync(join(import.meta.dirname, "../../app/(console)"), { recursive: true, encoding: "utf8" })
  .filter((file) => file.endsWith("page.tsx"))
  .map((file) => `/${file.split(sep).slice(0, -1).join("/")}`);

test("every page but the user's account belongs to a section, and every tab has a page", () => {
  expect(pages.filter((path) => locate(path) === undefined)).toEqual(["/account"]);
  expect(sections.flatMap(({ tabs }) => tabs.map(({ href }) => href)).filter((href) => !pages.includes(href))).toEqual(
    [],
  );
});

test.each([
  ["/", "Overview", "Overview"],
  ["/alerts", "Alerts", "Subscriptions"],
  ["/alerts/channels", "Alerts", "Channels"],
  ["/quarantine/ab12", "Quarantine", "Review"],
  ["/servers/state-replica-1", "Cluster", "Servers"],
])("%s is under %s, %s", (path, section, tab) => {
  expect(locate(path)).toMatchObject({ section: { title: section }, tab: { title: tab } });
});
