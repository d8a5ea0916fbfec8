/** One page of the manual. Its address mirrors its path, so the browser resolves its relative links. */
import { posix } from "node:path";
import Image from "next/image";
import { Children, createElement, type ReactNode } from "react";
import { ScrollBox } from "@/ui/scroll-box";
import { isManualFile, readManualFile } from "./files";
import { type Block, parseSpans } from "./markdown";

const HEADINGS = ["font-semibold text-xl", "pt-4 font-semibold text-lg", "pt-2 font-semibold"];
const CELL = "border-line border-b py-1.5 pr-4 text-left align-top";

const each = <Item,>(items: readonly Item[], show: (item: Item) => ReactNode): ReactNode =>
  Children.toArray(items.map(show));

const targetPath = (page: string, target: string): string =>
  posix.join(posix.dirname(page), target.replace(/#.*/, "") || posix.basename(page));

function inline(page: string, text: string): ReactNode {
  return each(parseSpans(text), (span) => {
    if (span.kind === "text") return span.text;
    if (span.kind === "code") return <code className="rounded-sm bg-sunken px-1 font-mono text-sm">{span.text}</code>;
    const content = inline(page, span.text);
    if (span.kind !== "link") return span.kind === "strong" ? <strong>{content}</strong> : <em>{content}</em>;
    // Source files are not installed.
    if (!span.target.startsWith("https://") && !isManualFile(targetPath(page, span.target))) return content;
    return (
      <a href={span.target} className="text-accent underline underline-offset-2">
        {content}
      </a>
    );
  });
}

async function Figure({ path, description }: { path: string; description: string }): Promise<ReactNode> {
  const svg = await readManualFile(path);
  if (svg === null) return <p>{description}</p>;
  const source = `data:image/svg+xml,${encodeURIComponent(svg)}`;
  return <Image src={source} alt={description} width={864} height={500} unoptimized className="bg-[white]" />;
}

function show(page: string, block: Block, position: number): ReactNode {
  switch (block.kind) {
    case "heading": {
      const className = HEADINGS[block.level - 1] ?? HEADINGS.at(-1);
      return createElement(`h${block.level}`, { id: block.anchor, className }, inline(page, block.text));
    }
    case "paragraph":
      return <p>{inline(page, block.text)}</p>;
    case "image":
      return <Figure path={targetPath(page, block.target)} description={block.text} />;
    case "code":
      return (
        <ScrollBox label={`Listing ${position}`} className="rounded-md bg-sunken">
          <pre className="p-3 font-mono text-xs">{block.text}</pre>
        </ScrollBox>
      );
    case "table":
      return (
        <ScrollBox label={`Table ${position}`}>
          <table className="w-full">
            <thead>{row(page, block.head, "th")}</thead>
            <tbody>{each(block.rows, (cells) => row(page, cells, "td"))}</tbody>
          </table>
        </ScrollBox>
      );
    case "list": {
      const items = each(block.items, (blocks) => <li>{each(blocks, (inner) => show(page, inner, position))}</li>);
      if (block.start === null) return <ul className="list-disc space-y-1 pl-6">{items}</ul>;
      return (
        <ol start={block.start} className="list-decimal space-y-1 pl-6">
          {items}
        </ol>
      );
    }
  }
}

const row = (page: string, cells: readonly string[], tag: "th" | "td"): ReactNode => (
  <tr>{each(cells, (cell) => createElement(cell === "" ? "td" : tag, { className: CELL }, inline(page, cell)))}</tr>
);

export function Article({ page, blocks }: { page: string; blocks: readonly Block[] }): ReactNode {
  return (
    <article className="space-y-3 break-words text-base">
      {Children.toArray(blocks.map((block, index) => show(page, block, index)))}
    </article>
  );
}
