/** JSON in pieces of UTF-8, so that a large value that seldom changes is encoded once. */
import { utf8 } from "@redoubt/shared";

export type EncodedJson = readonly Uint8Array[];

export const encodeJson = (value: unknown): EncodedJson => [utf8(JSON.stringify(value))];

/** A non-empty object with further fields, whose values are encoded already. */
export const jsonWith = (value: object, fields: Readonly<Record<string, EncodedJson>>): EncodedJson => [
  utf8(JSON.stringify(value).slice(0, -1)),
  ...Object.entries(fields).flatMap(([name, json]) => [utf8(`,${JSON.stringify(name)}:`), ...json]),
  utf8("}"),
];
