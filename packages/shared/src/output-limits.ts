/**
 * Size limits on an operation's output. An execution server checks them before it sends a change, and the test kit
 * before it accepts one. Replicas reject anything larger, since no correct server would send it.
 */
import { utf8 } from "./encoding/bytes.ts";
import { isNestedWithin } from "./encoding/json-nesting.ts";
import { LIMITS } from "./limits.ts";

/** The strings as they are sent: canonical JSON, or stored bytes. */
export interface GivenOutput {
  readonly input: string;
  readonly reply: string;
  readonly writes: readonly { readonly object: string; readonly value: string }[];
}

/** Ticket, references and links of a change. */
const OVERHEAD_BYTES = 256 * 1024;

const limitOf = (object: string): { readonly what: string; readonly bytesMax: number } =>
  object.startsWith("$effect/")
    ? { what: "an effect", bytesMax: LIMITS.effectBytesMax }
    : { what: object, bytesMax: LIMITS.objectBytesMax };

/** Describes the exceeded limit for the developer; undefined if the output fits. */
export function excessOf({ input, reply, writes }: GivenOutput): string | undefined {
  const { changeBytesMax, replyBytesMax, valueDepthMax } = LIMITS;
  const bytesMax = changeBytesMax - OVERHEAD_BYTES;
  const length = writes.reduce((sum, { value }) => sum + value.length, input.length + reply.length);
  /** Exact only near a limit, because encoding is slow. */
  const bytesOf = (text: string, limit: number): number =>
    text.length * UTF8_BYTES_MAX <= limit && length * UTF8_BYTES_MAX <= bytesMax ? text.length : utf8(text).length;
  let sum = bytesOf(input, bytesMax);
  const parts = [{ what: "the reply", text: reply, bytesMax: replyBytesMax as number }];
  for (const { object, value } of writes) parts.push({ text: value, ...limitOf(object) });
  for (const { what, text, bytesMax } of parts) {
    const bytes = bytesOf(text, bytesMax);
    if (bytes > bytesMax) return `${what} has ${bytes} bytes; at most ${bytesMax} expected`;
    if (!isNestedWithin(text, valueDepthMax)) return `${what} is nested more than ${valueDepthMax} levels deep`;
    sum += bytes;
  }
  return sum > bytesMax ? `input, reply and changes have ${sum} bytes; at most ${bytesMax} expected` : undefined;
}

/** Like {@link excessOf}, for the number and the names of the objects and index pages. */
export function excessOfNames(reads: readonly string[], writes: GivenOutput["writes"]): string | undefined {
  const { versionsPerChangeMax, namesPerChangeBytesMax } = LIMITS;
  if (reads.length > versionsPerChangeMax)
    return `the request touches ${reads.length} objects and index pages; at most ${versionsPerChangeMax} expected`;
  const length = writes.reduce((sum, { object }) => sum + object.length, reads.join("").length);
  return length > namesPerChangeBytesMax
    ? `the names of the objects that the request touches have more than ${namesPerChangeBytesMax} bytes`
    : undefined;
}

export const limitNames = ["object", "reply", "change", "depth", "objects"] as const;
export const LIMIT_WARNING_LENGTH_MAX = 700;

/** A result that fits, but uses more than three quarters of a limit. */
export interface LimitWarning {
  readonly limit: (typeof limitNames)[number];
  readonly detail: string;
}

const WARNING_SHARE = 0.75;
/** Maximum UTF-8 bytes per UTF-16 code unit. */
const UTF8_BYTES_MAX = 3;

/** Undefined for a result that is far from every limit, and for one that exceeds a limit: that one fails. */
export function limitWarningOf(operation: string, output: GivenOutput, objectsRead: number): LimitWarning | undefined {
  const near = nearestOf(output, objectsRead);
  if (!near || excessOf(output) !== undefined) return undefined;
  return { limit: near.limit, detail: `${operation}: ${near.detail}`.slice(0, LIMIT_WARNING_LENGTH_MAX) };
}

function nearestOf({ input, reply, writes }: GivenOutput, objectsRead: number): LimitWarning | undefined {
  const { versionsPerChangeMax, replyBytesMax } = LIMITS;
  let length = input.length + reply.length;
  for (const { object, value } of writes) {
    const { what, bytesMax } = limitOf(object);
    const near = nearValue("object", what, value, bytesMax);
    if (near) return near;
    length += value.length;
  }
  const near = nearValue("reply", "the reply", reply, replyBytesMax);
  if (near) return near;
  const objects = Math.max(objectsRead, writes.length);
  if (objects > versionsPerChangeMax * WARNING_SHARE)
    return { limit: "objects", detail: `${objects} objects read or written; the limit is ${versionsPerChangeMax}` };
  const bytesMax = LIMITS.changeBytesMax - OVERHEAD_BYTES;
  if (length * UTF8_BYTES_MAX <= bytesMax * WARNING_SHARE) return undefined;
  const bytes = [input, reply, ...writes.map(({ value }) => value)].reduce((sum, text) => sum + utf8(text).length, 0);
  if (bytes <= bytesMax * WARNING_SHARE) return undefined;
  return { limit: "change", detail: `input, reply and changes have ${bytes} bytes; the limit is ${bytesMax}` };
}

function nearValue(limit: "object" | "reply", what: string, text: string, bytesMax: number): LimitWarning | undefined {
  const bytes = text.length * UTF8_BYTES_MAX > bytesMax * WARNING_SHARE ? utf8(text).length : 0;
  if (bytes > bytesMax * WARNING_SHARE)
    return { limit, detail: `${what} has ${bytes} bytes; the limit is ${bytesMax}` };
  const depth = LIMITS.valueDepthMax * WARNING_SHARE;
  if (text.length <= 2 * depth || isNestedWithin(text, depth)) return undefined;
  return {
    limit: "depth",
    detail: `${what} is nested more than ${depth} levels deep; the limit is ${LIMITS.valueDepthMax}`,
  };
}

/** In the order in which they are tried. */
const SENTENCES: readonly (readonly [report: RegExp, sentence: string])[] = [
  [/ levels deep/, `An object or the reply would be nested more than ${LIMITS.valueDepthMax} levels deep`],
  [/the reply has \d+ bytes/, `The reply would be larger than ${LIMITS.replyBytesMax} bytes`],
  [/an effect has \d+ bytes/, `An effect would be larger than ${LIMITS.effectBytesMax} bytes`],
  [/ has \d+ bytes/, `An object would be larger than ${LIMITS.objectBytesMax} bytes`],
  [
    /reply and changes|a message of/,
    `Input, reply and changed objects together would be larger than ${LIMITS.changeBytesMax - OVERHEAD_BYTES} bytes`,
  ],
  [/request reads have/, `The request would read more than ${LIMITS.scopeBytesMax} bytes`],
  [/query filters/, `A query would filter by more than ${LIMITS.queryRowsMax} values`],
  [/count within bounds/, `A count within bounds would cover more than ${LIMITS.queryOffsetMax} rows`],
  [/without a limit|different values/, `A query without a limit would have more than ${LIMITS.queryRowsMax} results`],
  [/names more than|\d reads/, `The request would name more than ${LIMITS.objectsPerRequestMax} objects`],
  [/\d objects/, `The request would read or write more than ${LIMITS.versionsPerChangeMax} objects and index pages`],
];

/** Which limit an execution server's report is about, as one of a few fixed sentences: none of its text reaches the client. */
export const limitSentenceOf = (report: string): string =>
  SENTENCES.find(([pattern]) => pattern.test(report))?.[1] ??
  "The request would read or change more data than one request may";
