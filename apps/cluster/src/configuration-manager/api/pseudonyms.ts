/**
 * The cluster computes some hashes from application data without a key, so whoever sees one can try values until one fits:
 * the names of unique values and of counted groups, the checksums C1 and C2, the keys of quarantined payloads, the IDs of
 * signatures, and the digests of replies. Servers must be able to compute them, and stored data has them. So they are
 * encrypted where they leave the manager, and decrypted where they come back. Equal hashes get equal pseudonyms.
 */
import { createHmac, hkdfSync } from "node:crypto";

/** Each has two groups: what the hash is of, and the hash. */
const IN_TEXT = [
  /(\$(?:unique|count)\/[^/\s]{1,200}\/)([0-9a-f]{40})\b/g,
  /\b(exact-|learned-)([0-9a-f]{16})\b/g,
  /\b(payload:)([0-9a-f]{64})\b/g,
  /^(reply )([0-9a-f]{16})(?=\u2026)/g,
];
const HEX_DIGITS = /[0-9a-f]{16}/;
const LEADING_HASH = /^[0-9a-f]{16}(?:[0-9a-f]{48})?\b/;
const ROUNDS = [0, 1, 2, 3, 4, 5];
/** No input or output of the API is nested deeper. */
const DEPTH_MAX = 64;

type Fields = Readonly<Record<string, unknown>>;
type Cipher = (kind: string, hash: string) => string;

/** For a field that begins with a hash: what it is of. */
function kindOf(name: string, record: Fields): string | undefined {
  if (name === "c1" || name === "c2") return name;
  if (name === "payloadKey" || (name === "key" && "payloadKey" in record)) return "payload:";
  return name === "detail" && record.kind === "readResult" ? "reply " : undefined;
}

function translated(value: unknown, cipher: Cipher, depth = 0): unknown {
  if (typeof value === "string")
    return HEX_DIGITS.test(value)
      ? IN_TEXT.reduce((text, each) => text.replace(each, (_, kind, hash) => kind + cipher(kind, hash)), value)
      : value;
  if (typeof value !== "object" || value === null || depth > DEPTH_MAX) return value;
  if (Array.isArray(value)) return value.map((item) => translated(item, cipher, depth + 1));
  const record = value as Fields;
  // An audit entry is stored with pseudonyms.
  if (Object.getPrototypeOf(value) !== Object.prototype || record.kind === "audit.appended") return value;
  const entries = Object.entries(record).map(([name, field]) => {
    const kind = typeof field === "string" && kindOf(name, record);
    const own = kind ? field.replace(LEADING_HASH, (hash) => cipher(kind, hash)) : field;
    return [name, translated(own, cipher, depth + 1)];
  });
  return Object.fromEntries(entries);
}

/** Objects with these prefixes must not be listed: the order of their names would give the hashes away bit by bit. */
export const UNLISTED: readonly string[] = ["$count/", "$unique/"];

export interface Translation {
  /** A copy with pseudonyms in place of hashes. */
  conceal<Value>(value: Value): Value;
  reveal<Value>(value: Value): Value;
}

export const VERBATIM: Translation = { conceal: (value) => value, reveal: (value) => value };

export class Pseudonyms implements Translation {
  readonly #key: Buffer;

  constructor(secret: string) {
    this.#key = Buffer.from(hkdfSync("sha256", secret, "", "redoubt/pseudonyms", 32));
  }

  conceal<Value>(value: Value): Value {
    return this.#translate(value, ROUNDS);
  }

  reveal<Value>(value: Value): Value {
    return this.#translate(value, ROUNDS.toReversed());
  }

  #translate<Value>(value: Value, rounds: readonly number[]): Value {
    const known = new Map<string, string>();
    return translated(value, (kind, hash) => {
      const result = known.get(kind + hash) ?? this.#feistel(kind, hash, rounds);
      known.set(kind + hash, result);
      return result;
    }) as Value;
  }

  /** A Feistel network over HMAC keeps the length, which no cipher of `node:crypto` does. The reversed rounds decrypt. */
  #feistel(kind: string, hash: string, rounds: readonly number[]): string {
    const bytes = Buffer.from(hash, "hex");
    const half = bytes.length / 2;
    let [left, right]: [Uint8Array, Uint8Array] = [bytes.subarray(0, half), bytes.subarray(half)];
    for (const round of rounds) {
      const pad = createHmac("sha256", this.#key).update(`${round} ${kind}\n`).update(right).digest();
      [left, right] = [right, left.map((byte, at) => byte ^ (pad[at] ?? 0))];
    }
    return Buffer.concat([right, left]).toString("hex");
  }
}
