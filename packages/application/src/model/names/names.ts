/** Object names: keys built from arbitrary strings, and the reserved names under which indexes are stored. */
import { canonicalJson } from "@redoubt/shared";
import { nameHash } from "../values/name-hash.ts";

/** A string that is a valid key without escaping. */
export const PLAIN_KEY = /^[A-Za-z0-9_~-][A-Za-z0-9._~-]{0,127}$/;
/** The name of an application, object type, operation, refusal or effect. */
export const LOWER_CASE_NAME = /^[a-z][a-z0-9-]{0,63}$/;
/** The name of an index, a unique entry or an invariant. */
export const CONSTRAINT_NAME = /^[A-Za-z][A-Za-z0-9-]{0,63}$/;

const ESCAPED_LENGTH_MAX = 128;
const LONE_SURROGATE = /\p{Surrogate}/u;

/**
 * Escapes one part of a key. A plain string is unchanged, any other is percent-encoded, and one that would be too long
 * is replaced by its hash. Different strings give different keys.
 */
export function escapeKey(part: string | number): string {
  const text = String(part);
  if (PLAIN_KEY.test(text)) return text;
  if (text !== "" && text.length <= ESCAPED_LENGTH_MAX && !LONE_SURROGATE.test(text)) {
    const escaped = encodeURIComponent(text).replace(/^\.|[!'()*]/g, percentEncoded);
    if (escaped.length <= ESCAPED_LENGTH_MAX) return escaped;
  }
  return `%%${nameHash(JSON.stringify(text))}`;
}

const percentEncoded = (character: string): string => `%${character.charCodeAt(0).toString(16).toUpperCase()}`;

/** The name of an object whose key may be any string: `objectName("subscriber", "ada@example.org")`. */
export const objectName = <Type extends string>(
  type: Type,
  ...key: readonly (string | number)[]
): `${Type}/${string}` => `${type}/${key.map(escapeKey).join("/")}`;

export const typeOfObject = (object: string): string => object.slice(0, Math.max(0, object.indexOf("/")));

export const keyOfObject = (object: string): string => object.slice(object.indexOf("/") + 1);

/** Object types and operations whose names begin with `$` are Redoubt's own. */
export const isReserved = (name: string): boolean => name.startsWith("$");

/** Index pages, group counts, unique values and the records of builds: written only by index maintenance, never by a handler. */
export const isIndexObject = (object: string): boolean =>
  isReserved(object) && INDEX_PREFIXES.some((prefix) => object.startsWith(prefix));

const INDEX_KINDS = ["$index", "$count", "$unique"] as const;
const INDEX_PREFIXES = [...INDEX_KINDS, "$indexed"].map((kind) => `${kind}/`);

/** The name prefixes of all index objects of a type. */
export const indexPrefixesOf = (type: string): string[] => INDEX_KINDS.map((kind) => `${kind}/${type}.`);

export const groupDigest = (values: readonly unknown[]): string => nameHash(canonicalJson(values)).slice(0, 40);

/** The name prefix of an index's pages. */
export const treeName = (type: string, index: string): string => `$index/${type}.${index}/`;

export const countsPrefix = (type: string, index: string): string => `$count/${type}.${index}/`;

export const countName = (type: string, index: string, group: readonly unknown[]): string =>
  countsPrefix(type, index) + groupDigest(group);

export const holdersPrefix = (type: string, unique: string): string => `$unique/${type}.${unique}/`;

export const uniqueName = (type: string, unique: string, values: readonly unknown[]): string =>
  holdersPrefix(type, unique) + groupDigest(values);

/** Followed by an object's key: the values under which this build indexed it. */
export const recordsPrefix = (type: string, build: number | string): string => `$indexed/${type}.${build}/`;

/** The correlation key of all linked objects. No key of another type can be equal to it. */
export const LINKED_CORRELATION = "$linked";

const USER_PREFIX = "user:";

/** The end user's id in a principal; undefined for API clients and anonymous callers. */
export const userOf = (principal: string): string | undefined =>
  principal.startsWith(USER_PREFIX) ? principal.slice(USER_PREFIX.length) : undefined;
