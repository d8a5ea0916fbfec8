/** How much of an address, and of its receiver's replies, each reader gets. Any part of a URL after its host may be a token. Pure. */
import { STATUS_CODES } from "node:http";
import { MESSENGERS } from "./chat/messengers.ts";

const urlOf = (address: string): URL | undefined =>
  /^https?:/i.test(address) && URL.canParse(address) ? new URL(address) : undefined;

/** For administrators: of a URL, only the host and the last characters. */
export function withoutToken(address: string): string {
  const url = urlOf(address);
  return url ? `${url.host}/…${address.slice(-4)}` : address;
}

/** For its owner, who does not get passwords and the URLs of chat services back either. */
export function shownAddress(channel: string, address: string): string {
  const url = urlOf(address);
  if (url === undefined || (MESSENGERS as readonly string[]).includes(channel)) return withoutToken(address);
  if (url.username === "" && url.password === "") return address;
  return `${url.protocol}//…@${url.host}${url.pathname}${url.search}`;
}

/** For the audit log: where messages go, but not to whom. */
export function addressHint(address: string): string {
  const [masked] = /^[^\s/@]+(?=\/\u2026)/.exec(withoutToken(address)) ?? [];
  if (masked !== undefined) return masked;
  return address.includes("@") ? `…${address.slice(address.lastIndexOf("@"))}` : `${address.slice(0, 3)}…`;
}

const OWN_PREFIXES = /^(?:(?:given up after \d+ attempts|bounced|credential check|not retried): )*/;

/** For everybody: the status or the kind of error, without the receiver's own words, which often quote the address. */
export function replyCode(reply: string): string {
  const [prefix = ""] = OWN_PREFIXES.exec(reply) ?? [];
  const rest = reply.slice(prefix.length);
  const [status, code = ""] = /^(\d{3})\b(?:[ -]\d\.\d{1,3}\.\d{1,3}\b)?/.exec(rest) ?? [];
  if (status !== undefined) {
    const http = `${code} ${STATUS_CODES[code]}`;
    return prefix + (rest.startsWith(http) ? http : status);
  }
  const [errno] = /\b(?:E[A-Z_]{4,20}|UND_ERR_[A-Z_]+)\b/.exec(rest) ?? [];
  const [words = ""] = /^(?:[A-Za-z'-]+[,.]?(?: |$|(?=:)))*/.exec(rest) ?? [];
  return prefix + (errno ?? (words.trim() || "an error"));
}
