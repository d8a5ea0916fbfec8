import { expect, test } from "vitest";
import { figure } from "./numbers.mjs";
import { pagesWithFigures } from "./pages.mjs";

const machine = { cpu: "Intel(R) Xeon(R) Processor @ 2.00GHz", cores: 2, memoryGiB: 24, node: "v20.20.2" };
const block = (name: string, content = "") => `<!-- figures: ${name} -->\n${content}<!-- end -->`;

function filled(text: string, reports: Record<string, unknown>) {
  const run = { command: "npm run bench", commit: "0123456789ab+", minutes: 3, machine };
  const runs = Object.fromEntries(Object.entries(reports).map(([name, report]) => [name, { ...run, report }]));
  const files = { "bench/results.json": JSON.stringify(runs), "page.md": text, "other.md": "No tables.\n" };
  const pages = pagesWithFigures(Object.entries(files).map(([path, each]) => ({ path, text: each, isTest: false })));
  expect(pages.map(({ path }) => path)).toEqual(["page.md"]);
  return pages[0]?.text ?? "";
}

const costs = ["change", "handler"].flatMap((way) =>
  ["write", "unique", "key", "invariant"].map((kind) => ({ way, kind, ratio: way === "change" ? 1 : 1.6 })),
);

test("an edited table is replaced, and the text around it stays", () => {
  const reports = { conflicts: { costs, missed: [] } };
  const text = filled(`Before $&\n\n${block("conflicts", "| 9.99 |\n")}\n\nBetween\n\n${block("runs")}\n`, reports);
  expect(text).toMatch(/^Before \$&\n[^9]*\| Existing key \| 1\.00 \| 1\.60 \|[^9]*\nBetween\n/);
  expect(text).toContain("| 3 | 01234567+ | 2 cores of Intel Xeon @ 2.00GHz, Node.js 20 |");
  expect(filled(text, reports)).toBe(text);
});

test("a missed target stays visible", () => {
  const text = filled(block("conflicts"), {
    conflicts: { costs, missed: ["handler, key: over 1.5", "epochs were opened"] },
  });
  expect(text).toContain("| Existing key | 1.00 | **1.60, missed** |");
  expect(text).toContain("**Missed: epochs were opened.**");
});

test("the missed targets of an attack are listed below its figures", () => {
  const honest = { requests: 26_289, statuses: { 200: 26_000, 201: 268, 429: 21 }, p95Ms: 2_599 };
  const overload = { crowdedShare: 1.13, served: 140, best: 175, megabytes: [323, 348] };
  const counts = { sanctioned: 0, discarded: 1, wrongReplies: 0 };
  const heavy = [{ load: "a crawler", honest, p95Ratio: 2.31 }];
  const attack = { heavy, underAttack: honest, p95Ratio: 5.27, overload, missed: ["p95 is low"], ...counts };
  const text = filled(block("attack"), { attack });
  expect(text).toContain("| Failing requests | 21 of 26 289 | 2 600 ms | 5.3 |\n| A crawler |");
  expect(text).toContain("| Served in a flood, to the best rate | 0.8 |");
  expect(text).toContain("- **Missed:** p95 is low.");
});

test("a benchmark without a report is named with its command", () => {
  expect(filled(block("idle"), {})).toContain("`npm run bench:results -- --only idle` adds one.");
});

test("an unknown table and a missing figure are errors that name the page", () => {
  expect(() => filled(block("speed"), {})).toThrow(/^page.md, figures speed: expected one of runs, /);
  expect(() => filled(block("paper"), { paper: { measured: [] } })).toThrow("page.md, figures paper: a figure is NaN");
});

test("figures have three digits", () => {
  expect([0.012345, 4.5, 999.9, 1_234_567].map((value) => figure(value))).toEqual([
    "0.0123",
    "4.5",
    "1 000",
    "1 230 000",
  ]);
});
