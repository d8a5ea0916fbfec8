import { canonicalJson } from "@redoubt/shared";
import { expect, test } from "vitest";
import type { Page } from "./index-tree.ts";
import { LocalIndex } from "./local-index.ts";

const index = new LocalIndex(canonicalJson({ type: "row", index: { by: ["group"], order: ["rank"], sum: ["rank"] } }));
const rowOf = (rank: number | null) => ({
  object: rank === null ? null : `{"group":${rank % 2},"rank":${rank}}`,
  record: null,
});

type Pages = Map<string, unknown>;

function audited(harm: (pages: Pages, root: Page) => void): string {
  const pages: Pages = new Map();
  const store = {
    get: (name: string) => pages.get(name) ?? null,
    set: (name: string, value: unknown) => void pages.set(name, value),
  };
  const ranks = Array.from({ length: 200 }, (_, rank) => rank);
  for (const rank of ranks) index.update(store, `k${rank}`, rowOf(null), rowOf(rank));
  harm(pages, pages.get("0") as Page);
  const audit = index.audit("salt");
  for (const rank of ranks) {
    audit.countRow(`k${rank}`, rowOf(rank), 1);
    audit.findRow(store, `k${rank}`, rowOf(rank));
  }
  for (const [name, value] of pages) {
    audit.countPage(name, value, 1);
    audit.findPage(store, name);
  }
  const { differences, examples } = audit.result();
  return [...differences, ...examples].join(" ");
}

const withFirstLeaf = (change: (entries: Page["entries"]) => unknown) => (pages: Pages, root: Page) => {
  const name = String(root.children?.[0]);
  pages.set(name, { entries: change((pages.get(name) as Page).entries) });
};
const withTotals = (totals: unknown) => (pages: Pages) =>
  void pages.set([...pages.keys()].find(({ length }) => length === 40) ?? "", totals);

test.each<[string, (pages: Pages, root: Page) => unknown, string]>([
  ["nothing", () => undefined, ""],
  ["a lost entry", withFirstLeaf((entries) => entries.slice(1)), "entries row/k0"],
  ["an entry without an object", withFirstLeaf((entries) => [[0, -1, "gone"], ...entries]), "entries row/gone"],
  ["entries out of order", withFirstLeaf((entries) => entries.toReversed()), "pages"],
  [
    "children out of order",
    (pages, root) => pages.set("0", { ...root, children: root.children?.toReversed() }),
    "pages",
  ],
  [
    "a leaf that is reached twice",
    (pages, { entries, children = [] }) =>
      pages.set("0", { entries: [...entries, [9, 0, ""]], children: [...children, children[0]], height: 1 }),
    "pages",
  ],
  ["a page number that would be used again", (pages) => pages.set("last", 1), "pages"],
  ["a wrong count", withTotals([99, "9900"]), "counts"],
  ["a wrong sum", withTotals([100, "1"]), "sums"],
  ["a count without rows", (pages) => pages.set("f".repeat(40), [1, "0"]), "counts"],
])("an audit finds %s", (_, harm, expected) => {
  expect(audited(harm)).toBe(expected);
});
