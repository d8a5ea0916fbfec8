/** Serialises an HTTP response into one string. */
import { STATUS_CODES } from "node:http";
import type { Answer } from "../../adapters/http/http-problems.ts";

const SECOND_MS = 1_000;
let dateSecond = -1;
let dateText = "";

/** Cached for a second. */
function currentDate(): string {
  const second = Math.floor(Date.now() / SECOND_MS);
  if (second !== dateSecond) {
    dateSecond = second;
    dateText = new Date(second * SECOND_MS).toUTCString();
  }
  return dateText;
}

export interface ResponseOptions {
  /** Without the body: the answer to a HEAD. */
  readonly isHead: boolean;
  /** How long the connection stays open for another request; undefined: it is closed now. */
  readonly keptSeconds: number | undefined;
  /** CORS header lines, each with its line end. */
  readonly corsLines: string;
}

/** All header names and values are ours, except for the validated header names of a preflight. */
export function responseText(
  { status, headers, bodyText }: Answer,
  { isHead, keptSeconds, corsLines }: ResponseOptions,
): string {
  let text = `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ""}\r\n${corsLines}`;
  for (const name in headers) text += `${name}: ${headers[name]}\r\n`;
  // RFC 9110 §8.6 forbids a length in a 204.
  if (status !== 204) text += `content-length: ${Buffer.byteLength(bodyText)}\r\n`;
  text += `cache-control: no-store\r\nx-content-type-options: nosniff\r\ndate: ${currentDate()}\r\n`;
  text +=
    keptSeconds === undefined
      ? "connection: close\r\n\r\n"
      : `connection: keep-alive\r\nkeep-alive: timeout=${keptSeconds}\r\n\r\n`;
  return isHead ? text : text + bodyText;
}

export const CONTINUE_TEXT = "HTTP/1.1 100 Continue\r\n\r\n";
