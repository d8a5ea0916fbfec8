/**
 * Formats an alert for each messenger: its request format and length limit. Untrusted text, such as a client's name, is
 * escaped so that it cannot mention everyone or inject markup. Pure.
 */
import { unescape as percentDecode } from "node:querystring";
import type { Layout } from "../layout.ts";
import { escapeSlack, slackBlocks } from "./slack-blocks.ts";

export const MESSENGERS = ["slack", "mattermost", "discord", "teams", "telegram", "matrix"] as const;
export type Messenger = (typeof MESSENGERS)[number];

export interface MessengerText {
  readonly subject: string;
  readonly text: string;
}

export interface MessengerAlert extends MessengerText {
  /** The same for every attempt, so that messengers that support it can drop duplicates. */
  readonly id: string;
  /** For Slack, which then shows the text only in notifications. */
  readonly layout?: Layout | undefined;
}

export interface MessengerRequest {
  readonly url: string;
  readonly method: "POST" | "PUT";
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: unknown;
}

/** The maximum message length after escaping, slightly below each service's limit. */
const LENGTH_MAX: Readonly<Record<Messenger, number>> = {
  slack: 3_900,
  mattermost: 16_000,
  discord: 1_950,
  teams: 8_000,
  telegram: 4_000,
  matrix: 16_000,
};
const CUT = "…";
const LINK = /^https?:\/\/\S+$/;

/** A URL is linked as it is written, so a backslash in it would break it. This form of URL has no room for a masked link. */
const URL_OR_MARKUP = /(https?:\/\/(?:[\w.-]+|\[[\da-f:]+\])(?::\d+)?(?:\/[\w./?=&%-]*)?)|[\\`*_{}[\]()#+\-!|~<>]/g;
const escapeMarkdown = (text: string): string =>
  text.replace(URL_OR_MARKUP, (found, url?: string) => url ?? `\\${found}`);
/** A zero-width space keeps `@all` from becoming a mention. */
const withoutMentions = (text: string): string => text.replaceAll("@", "@\u200b");
const asItIs = (text: string): string => text;

const ESCAPE: Readonly<Record<Messenger, (text: string) => string>> = {
  slack: escapeSlack,
  mattermost: (text) => withoutMentions(escapeMarkdown(text)),
  discord: escapeMarkdown,
  teams: asItIs,
  telegram: asItIs,
  matrix: asItIs,
};

interface Message {
  readonly lines: readonly string[];
  readonly link: string | undefined;
}

/** Keeps the subject, the last line that is only a link, and as many other lines as fit. */
function compose(asText: (text: string) => string, lengthMax: number, { subject, text }: MessengerText): Message {
  const rest = text.split("\n").filter((line) => line.trim() !== "" && !subject.endsWith(line));
  const at = rest.findLastIndex((line) => LINK.test(line));
  const [link] = at === -1 ? [] : rest.splice(at, 1);
  const lines: string[] = [];
  let left = lengthMax - (link?.length ?? 0);
  for (const line of [subject, ...rest]) {
    const escaped = asText(line);
    if (escaped.length + 1 > left) {
      // Truncating could split an escape sequence, so truncate first and leave space for the longest escape.
      lines.push(lines.length === 0 ? asText(line.slice(0, Math.floor(left / 5) - 1)) + CUT : CUT);
      break;
    }
    lines.push(escaped);
    left -= escaped.length + 1;
  }
  return { lines, link };
}

/** The link goes before any links in the text, because it is the one that users should follow. */
const joined = ({ lines: [first = "", ...others], link }: Message): string =>
  [first, ...(link === undefined ? [] : [link]), ...others].join("\n");

/** For receivers that interpret no markup. */
export const plainMessage = (alert: MessengerText, lengthMax: number): string =>
  joined(compose(asItIs, lengthMax, alert));

/** Uses text runs because, unlike text blocks, they are not parsed as markup. */
function teamsCard({ lines, link }: Message): unknown {
  const [first = "", ...others] = lines;
  const run = (text: string, weight: string) => ({
    type: "RichTextBlock",
    inlines: [{ type: "TextRun", text, weight }],
  });
  const content = {
    $schema: "http://adaptivecards.io/schemas/adaptive-card.json",
    type: "AdaptiveCard",
    version: "1.4",
    body: [run(first, "Bolder"), ...(others.length > 0 ? [run(others.join("\n"), "Default")] : [])],
    ...(link !== undefined && { actions: [{ type: "Action.OpenUrl", title: "Open in the console", url: link }] }),
  };
  const attachment = { contentType: "application/vnd.microsoft.card.adaptive", contentUrl: null, content };
  return { type: "message", attachments: [attachment] };
}

/** Takes `https://server/#/!room:server?token` as entered. The token is sent in a header, which proxies do not log. */
export function matrixPartsOf(address: string): { api: string; roomUrl: string; headers: Record<string, string> } {
  const [, base = "", room = "", token = ""] = MATRIX_ADDRESS.exec(address) ?? [];
  const api = `${base}/_matrix/client/v3`;
  const roomUrl = `${api}/rooms/${encodeURIComponent(percentDecode(room))}`;
  return { api, roomUrl, headers: { authorization: `Bearer ${token}` } };
}

function matrixRequest(address: string, id: string, body: string): MessengerRequest {
  const { roomUrl, headers } = matrixPartsOf(address);
  return {
    url: `${roomUrl}/send/m.room.message/${encodeURIComponent(id)}`,
    method: "PUT",
    headers,
    // Without `m.mentions`, a name or "@room" in the text would notify those users.
    body: { msgtype: "m.text", body, "m.mentions": {} },
  };
}

const MATRIX_ADDRESS = /^(https?:\/\/[^?#\s]+?)\/?#\/(?:room\/)?((?:!|%21)[^?#\s]+)\?(?:access_token=)?([\x21-\x7e]+)$/;
const TELEGRAM_PATH = /\/bot\d+(:|%3A)[\w-]+(\/test)?\/sendMessage\/?$/i;

function isTelegramAddress(address: string): boolean {
  if (!URL.canParse(address)) return false;
  const { pathname, searchParams } = new URL(address);
  return TELEGRAM_PATH.test(pathname) && /^(-?\d+|@\w+)$/.test(searchParams.get("chat_id") ?? "");
}

/** Keeps parameters such as `message_thread_id`, but none that would replace the text or have it read as markup. */
export function telegramUrl(address: string): string {
  const url = new URL(address);
  for (const name of ["text", "parse_mode"]) url.searchParams.delete(name);
  return url.href;
}

/**
 * Without `wait=true` Discord reports success before it has saved the message. Its `/slack` variant takes another body. A URL without
 * a version reaches version 6, whose `Retry-After` counts milliseconds.
 */
export function discordUrl(address: string): string {
  const url = new URL(address);
  url.pathname = url.pathname
    .replace(/\/(slack|github)\/?$/, "")
    .replace(/\/api(\/v\d+)?\/webhooks\//, "/api/v10/webhooks/");
  url.searchParams.set("wait", "true");
  return url.href;
}

/** What is wrong with an address for this messenger; undefined when nothing is. */
export function addressProblem(messenger: Messenger, address: string): string | undefined {
  if (messenger === "matrix" && !MATRIX_ADDRESS.test(address))
    return "expected https://SERVER/#/ROOM?TOKEN, with the room's internal address (!…) and an access token";
  if (messenger === "telegram" && !isTelegramAddress(address))
    return "expected https://api.telegram.org/botTOKEN/sendMessage?chat_id=CHAT";
  return undefined;
}

export function messengerRequest(messenger: Messenger, address: string, alert: MessengerAlert): MessengerRequest {
  const message = compose(ESCAPE[messenger], LENGTH_MAX[messenger], alert);
  const text = joined(message);
  const post = (body: unknown, url = address): MessengerRequest => ({ url, method: "POST", body });
  switch (messenger) {
    case "slack":
      return post({ text, ...(alert.layout && { blocks: slackBlocks(alert.layout) }) });
    case "mattermost":
      return post({ text });
    case "discord":
      return post({ content: text, allowed_mentions: { parse: [] } }, discordUrl(address));
    case "teams":
      return post(teamsCard(message));
    case "telegram":
      return post({ text, link_preview_options: { is_disabled: true } }, telegramUrl(address));
    case "matrix":
      return matrixRequest(address, alert.id, text);
  }
}
