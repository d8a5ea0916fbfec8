/** The manual's Markdown as tokens. Nothing is passed on as HTML. */
import { lexer, type MarkedToken } from "marked";

export const parseMarkdown = (markdown: string): MarkedToken[] => lexer(markdown) as MarkedToken[];

/** As on GitHub. */
export const anchorOf = (title: string): string =>
  title
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, "")
    .replaceAll(" ", "-");
