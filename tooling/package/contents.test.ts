import { existsSync, readFileSync } from "node:fs";
import { dirname, join, normalize } from "node:path";
import { expect, test } from "vitest";

const root = join(import.meta.dirname, "..", "..");
const { files } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as { files: string[] };

/** npm adds the README and the licence by itself. */
const isPacked = (path: string): boolean =>
  ["README.md", "LICENSE", ...files].some((entry) => path === entry || path.startsWith(`${entry}/`));

function linksOf(page: string): string[] {
  const text = readFileSync(join(root, page), "utf8").replace(/```[\s\S]*?```|`[^`\n]*`/g, "");
  const targets = [...text.matchAll(/\]\(([^)#:\s]+)(?:#[^)]*)?\)/g)];
  return targets.map(([, target = ""]) => normalize(join(dirname(page), target)));
}

test("the package holds every page and image that can be reached from its README", () => {
  const reached = new Set(["README.md"]);
  const missing: string[] = [];
  for (const page of reached)
    for (const link of page.endsWith(".md") ? linksOf(page) : []) {
      // Links to source code are for readers of the repository.
      if (!/\.(md|png|svg)$/.test(link)) continue;
      if (isPacked(link) && existsSync(join(root, link))) reached.add(link);
      else missing.push(`${page} links to ${link}`);
    }
  expect(missing).toEqual([]);
  expect([...reached]).toContain("docs/develop/applications.md");
});
