/** One page of the manual. Its address mirrors its path, so the browser resolves its relative links. */
import { posix } from "node:path";
import type { MarkedToken, Token, Tokens } from "marked";
import Image from "next/image";
import { Children, createElement, type ReactNode } from "react";
import { ScrollBox } from "@/ui/scroll-box";
import { isManualFile, readManualFile } from "./files";
import { anchorOf, parseMarkdown } from "./markdown";

const HEADINGS = ["font-semibold text-xl", "pt-4 font-semibold text-lg", "pt-2 font-semibold"];
const CELL = "border-line border-b py-1.5 pr-4 text-left align-top";

const each = <Item,>(items: readonly Item[], show: (item: Item, index: number) => ReactNode): ReactNode =>
  Children.toArray(items.map(show));

const targetPath = (page: string, target: string): string =>
  posix.join(posix.dirname(page), target.replace(/#.*/, "") || posix.basename(page));

function link(page: string, { href, tokens }: Tokens.Link): ReactNode {
  // Source files are not installed.
  if (!href.startsWith("https://") && !isManualFile(targetPath(page, href))) return all(page, tokens);
  return (
    <a href={href} className="text-accent underline underline-offset-2">
      {all(page, tokens)}
    </a>
  );
}

async function Figure({ path, description }: { path: string; description: string }): Promise<ReactNode> {
  const svg = await readManualFile(path);
  if (svg === null) return description;
  const source = `data:image/svg+xml,${encodeURIComponent(svg)}`;
  return <Image src={source} alt={description} width={864} height={500} unoptimized className="bg-[white]" />;
}

const all = (page: string, tokens: readonly Token[]): ReactNode =>
  each(tokens as MarkedToken[], (token, position) => show(page, token, position));

function show(page: string, token: MarkedToken, position: number): ReactNode {
  switch (token.type) {
    case "heading": {
      const className = HEADINGS[token.depth - 1] ?? HEADINGS.at(-1);
      return createElement(`h${token.depth}`, { id: anchorOf(token.text), className }, all(page, token.tokens));
    }
    case "paragraph":
    case "strong":
    case "em":
      return createElement(token.type === "paragraph" ? "p" : token.type, {}, all(page, token.tokens));
    case "text":
      return token.tokens ? all(page, token.tokens) : token.text;
    case "codespan":
      return <code className="rounded-sm bg-sunken px-1 font-mono text-sm">{token.text}</code>;
    case "link":
      return link(page, token);
    case "image":
      return <Figure path={targetPath(page, token.href)} description={token.text} />;
    case "code":
      return (
        <ScrollBox label={`Listing ${position}`} className="rounded-md bg-sunken">
          <pre className="p-3 font-mono text-xs">{token.text}</pre>
        </ScrollBox>
      );
    case "table":
      return (
        <ScrollBox label={`Table ${position}`}>
          <table className="w-full">
            <thead>{row(page, token.header, "th")}</thead>
            <tbody>{each(token.rows, (cells) => row(page, cells, "td"))}</tbody>
          </table>
        </ScrollBox>
      );
    case "list":
      return createElement(
        token.ordered ? "ol" : "ul",
        {
          start: token.start || undefined,
          className: `${token.ordered ? "list-decimal" : "list-disc"} space-y-1 pl-6`,
        },
        each(token.items, ({ tokens }) => <li>{all(page, tokens)}</li>),
      );
    default:
      return "text" in token && !token.text.startsWith("<!--") ? token.text : null;
  }
}

const row = (page: string, cells: readonly Tokens.TableCell[], tag: "th" | "td"): ReactNode => (
  <tr>
    {each(cells, ({ text, tokens }) => createElement(text === "" ? "td" : tag, { className: CELL }, all(page, tokens)))}
  </tr>
);

export const Article = ({ page, text }: { page: string; text: string }): ReactNode => (
  <article className="space-y-3 break-words text-base">{all(page, parseMarkdown(text))}</article>
);
