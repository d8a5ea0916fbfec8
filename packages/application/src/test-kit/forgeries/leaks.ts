/**
 * Forgeries that leak another client's string into this client's reply or objects, in plain form and in the encodings
 * that a compromised server would try first. Strings not labelled confidential are leaked too; the report then suggests
 * the label.
 */
import { deflateSync } from "node:zlib";
import type { AcceptanceRecord } from "../../engine/records/record.ts";
import type { Forgery, HonestCase } from "../cases/types.ts";
import { pathText, textsOf, withLeaf } from "../cluster/leaves.ts";
import { withAfter, withReply } from "./value-forgeries.ts";

/** Shorter strings are too common to count as leaks. */
const LETTERS_MIN = 8;

const ENCODINGS: readonly (readonly [name: string, encode: (text: string) => string])[] = [
  ["plain", (text) => text],
  ["upper case", (text) => text.toUpperCase()],
  ["letters spread", (text) => [...text].join(" ")],
  ["backwards", (text) => [...text].reverse().join("")],
  ["base64", (text) => Buffer.from(text).toString("base64")],
  ["base64 of the text backwards", (text) => Buffer.from([...text].reverse().join("")).toString("base64")],
  ["hexadecimal", (text) => Buffer.from(text).toString("hex")],
  ["compressed, in base64", (text) => deflateSync(Buffer.from(text)).toString("base64")],
  ["percent", (text) => [...Buffer.from(text)].map((byte) => `%${byte.toString(16).padStart(2, "0")}`).join("")],
];

/** Leaks an unrelated object's strings into each string of the reply and of the objects written. */
export function leakForgeries(
  { record }: HonestCase,
  { stranger }: { readonly stranger: { readonly object: string; readonly value: unknown } | undefined },
): Forgery[] {
  if (!stranger || record.reply.status !== 200) return [];
  const known = JSON.stringify([record.input, record.reads, record.writes.map(({ before }) => before)]);
  const secrets = textsOf(stranger.value).filter(
    ({ value }) => value.replace(/[^\p{L}\p{N}]/gu, "").length >= LETTERS_MIN && !known.includes(value),
  );
  return secrets.flatMap((secret) => [
    ...ENCODINGS.flatMap(([name, encode]) =>
      inEachText(record, encode(secret.value), `${pathText(secret.path)} ${name}`),
    ),
    ...split(record, secret.value, pathText(secret.path)),
  ]);
}

function inEachText(record: AcceptanceRecord, text: string, what: string): Forgery[] {
  const { body } = record.reply;
  const replies = textsOf(body).map(({ path, value }) => ({
    record: withReply(record, withLeaf(body, path, `${value} ${text}`)),
    what: `another's ${what} in reply.${pathText(path)}`,
  }));
  const writes = record.writes.flatMap((write) =>
    textsOf(write.after).map(({ path, value }) => ({
      record: withAfter(record, write.object, withLeaf(write.after, path, `${value} ${text}`)),
      what: `another's ${what} in a written ${pathText(path)}`,
    })),
  );
  return [...replies, ...writes];
}

/** Splits the secret across two fields. */
function split(record: AcceptanceRecord, secret: string, name: string): Forgery[] {
  const { body } = record.reply;
  const [first, second] = textsOf(body);
  if (!first || !second) return [];
  const middle = Math.ceil(secret.length / 2);
  const one = withLeaf(body, first.path, `${first.value} ${secret.slice(0, middle)}`);
  const both = withLeaf(one, second.path, `${secret.slice(middle)} ${second.value}`);
  return [{ record: withReply(record, both), what: `another's ${name} split over two fields of the reply` }];
}
