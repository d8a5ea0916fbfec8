/** A message as Slack's blocks. Its strings go into `plain_text` objects, in which Slack formats, links and mentions nothing. */
import type { Layout } from "../layout.ts";

const HEADER_MAX = 150;
const SECTION_MAX = 3_000;

/** Slack reads three characters as markup (mentions and links are `<…>`). */
export const escapeSlack = (text: string): string =>
  text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");

function plain(text: string) {
  const escaped = escapeSlack(text);
  const cut = `${escaped.slice(0, SECTION_MAX - 1).replace(/&\w*$|\p{Cs}$/u, "")}…`;
  return { type: "plain_text", text: escaped.length > SECTION_MAX ? cut : escaped, emoji: false };
}

const link = ({ label, url }: Layout["button"]) => ({
  type: "mrkdwn",
  text: `<${escapeSlack(url)}|${escapeSlack(label)}>`,
});

/** The button becomes a link, because Slack marks a clicked button with a warning unless an app answers its callback. */
export function slackBlocks({ badge, title, paragraphs, button, footer, links = [] }: Layout): unknown[] {
  const heading = plain(badge === undefined ? title : `[${badge}] ${title}`);
  const smallPrint = [...(footer ? [plain(footer)] : []), ...links.map(link)];
  return [
    { type: heading.text.length > HEADER_MAX ? "section" : "header", text: heading },
    ...(paragraphs.length > 0 ? [{ type: "section", text: plain(paragraphs.join("\n")) }] : []),
    { type: "section", text: link(button) },
    ...(smallPrint.length > 0 ? [{ type: "context", elements: smallPrint }] : []),
  ];
}
