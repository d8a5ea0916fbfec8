/** Parses the part of Markdown that the manual uses. Nothing is passed on as HTML. */

export type Block =
  | { readonly kind: "heading"; readonly level: number; readonly text: string; readonly anchor: string }
  | { readonly kind: "paragraph" | "code"; readonly text: string }
  | { readonly kind: "image"; readonly text: string; readonly target: string }
  | { readonly kind: "table"; readonly head: string[]; readonly rows: string[][] }
  | { readonly kind: "list"; readonly start: number | null; readonly items: Block[][] };

export type Span =
  | { readonly kind: "text" | "code" | "strong" | "emphasis"; readonly text: string }
  | { readonly kind: "link"; readonly text: string; readonly target: string };

const ITEM = /^(?:-|(\d+)\.) /;
/** A code block, a heading, a table, a list with its indented lines, or a paragraph. */
const BLOCK =
  /^```.*\n[\s\S]*?^```$|^#+ .*|(?:^\|.*\n?)+|(?:^(?:-|\d+\.) .*\n?(?:\n?^ .*\n?)*)+|^.+(?:\n(?!```|- |\|).+)*/gm;
const SPAN =
  /``(?<ticks>.+?)``|`(?<code>[^`]+)`|\[(?<label>(?:`[^`]*`|[^[\]`])+)\]\((?<target>[^)\s]+)\)|\*\*(?<strong>.+?)\*\*|\*(?<emphasis>[^\s*][^*]*)\*/gs;

export const parseBlocks = (markdown: string): Block[] =>
  [...markdown.matchAll(BLOCK)].flatMap(([text]) => (text.startsWith("<!--") ? [] : [blockOf(text.trimEnd())]));

function blockOf(text: string): Block {
  if (text.startsWith("```")) return { kind: "code", text: text.split("\n").slice(1, -1).join("\n") };
  const [, marks, title = ""] = /^(#+) (.*)/.exec(text) ?? [];
  if (marks) return { kind: "heading", level: marks.length, text: title, anchor: anchorOf(title) };
  const [, description = "", target] = /^!\[(.*)\]\((.*)\)$/.exec(text) ?? [];
  if (target) return { kind: "image", text: description, target };
  if (text.startsWith("|")) {
    const [head = [], , ...rows] = text.split("\n").map(cellsOf);
    return { kind: "table", head, rows };
  }
  const item = ITEM.exec(text);
  if (!item) return { kind: "paragraph", text };
  const items = text.split(/\n(?=(?:-|\d+\.) )/).map((each) => each.replace(ITEM, "").replace(/^ {1,3}/gm, ""));
  return { kind: "list", start: item[1] ? Number(item[1]) : null, items: items.map(parseBlocks) };
}

const cellsOf = (row: string): string[] =>
  row
    .split(/(?<!\\)\|/)
    .slice(1, -1)
    .map((cell) => cell.trim().replaceAll("\\|", "|"));

/** As on GitHub. */
const anchorOf = (title: string): string =>
  title
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, "")
    .replaceAll(" ", "-");

/** The text of a link, or in bold or italics, may have spans of its own. */
export function parseSpans(text: string): Span[] {
  const spans: Span[] = [];
  let end = 0;
  for (const { 0: match, index, groups = {} } of text.matchAll(SPAN)) {
    const { ticks, code = ticks?.trim(), label = "", target, strong, emphasis = "" } = groups;
    spans.push({ kind: "text", text: text.slice(end, index) });
    if (code) spans.push({ kind: "code", text: code });
    else if (target) spans.push({ kind: "link", text: label, target });
    else spans.push(strong ? { kind: "strong", text: strong } : { kind: "emphasis", text: emphasis });
    end = index + match.length;
  }
  return [...spans, { kind: "text", text: text.slice(end) }];
}
