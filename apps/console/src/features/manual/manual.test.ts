import { readdirSync } from "node:fs";
import { join, posix } from "node:path";
import { expect, test } from "vitest";
import { readManualFile } from "./files.ts";
import { type Block, parseBlocks, parseSpans, type Span } from "./markdown.ts";
import { MANUAL_INDEX, topicOf } from "./topics.ts";

const root = join(import.meta.dirname, "../../../../..");
const filesBelow = (folder: string): string[] => readdirSync(join(root, folder), { recursive: true, encoding: "utf8" });
const blocksOf = async (page: string): Promise<Block[]> => parseBlocks((await readManualFile(page, root)) ?? "");

async function exists(reference: string): Promise<boolean> {
  const [page = "", anchor] = reference.split("#");
  const headings = (await blocksOf(page)).filter((block) => block.kind === "heading");
  return headings.some((heading) => anchor === undefined || heading.anchor === anchor);
}

const leavesOf = (text: string): Span[] =>
  parseSpans(text).flatMap((span) => (/text|code/.test(span.kind) ? [span] : [span, ...leavesOf(span.text)]));

function spansOf(block: Block): Span[] {
  if (block.kind === "list") return block.items.flat().flatMap(spansOf);
  if (block.kind === "table") return [block.head, ...block.rows].flat().flatMap(leavesOf);
  return block.kind === "code" ? [] : leavesOf(block.text);
}

test("every page of the console has a topic that exists", async () => {
  const pages = filesBelow("apps/console/src/app/(console)").filter((file) => file.endsWith("page.tsx"));
  expect(pages.length).toBeGreaterThan(20);
  for (const page of pages) {
    const topic = topicOf(`/${page.replace(/\/?page\.tsx$/, "")}`);
    expect(topic, `${page} needs an entry in topics.ts`).not.toBe(MANUAL_INDEX);
    expect(await exists(topic), topic).toBe(true);
  }
});

test("every page of the manual is shown without leftover Markdown, and its links lead to sections", async () => {
  const pages = filesBelow("docs").filter((file) => file.endsWith(".md"));
  const problems: string[] = [];
  const references = new Set([...pages.map((page) => `docs/${page}`), "bench/README.md"]);
  for (const page of [...references])
    for (const span of (await blocksOf(page)).flatMap(spansOf)) {
      if (span.kind === "text" && /`|\*\*|\]\(|^\s*(#+|\|) /m.test(span.text)) problems.push(`${page}: ${span.text}`);
      if (span.kind !== "link") continue;
      const { target } = span;
      const reference = target.startsWith("#") ? page + target : posix.join(posix.dirname(page), target);
      if (/^docs\/[^:]*\.md/.test(reference)) references.add(reference);
    }
  for (const reference of references) if (!(await exists(reference))) problems.push(`${reference} is not shown`);
  expect(problems).toEqual([]);
});

test("lists nest, and a table's cell can hold a bar", () => {
  expect(parseBlocks("2. a\n   b\n   - c\n3. d\n\n| x |\n|---|\n| `\\|` |\n")).toEqual([
    {
      kind: "list",
      start: 2,
      items: [
        [
          { kind: "paragraph", text: "a\nb" },
          { kind: "list", start: null, items: [[{ kind: "paragraph", text: "c" }]] },
        ],
        [{ kind: "paragraph", text: "d" }],
      ],
    },
    { kind: "table", head: ["x"], rows: [["`|`"]] },
  ]);
});

test.each([
  "README.md",
  "package.json",
  "docs/../README.md",
  `${root}/docs/README.md`,
  `docs/${"none"}.md`,
  "docs/\0.md",
])("%j is not served", async (path) => expect(await readManualFile(path, root)).toBeNull());
