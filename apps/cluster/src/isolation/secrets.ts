/**
 * Redacts the cluster's keys from a server's archive by zeroing every occurrence in memory, files and logs. Users who
 * may read an archive need not be trusted with keys, and a compromised process may have read more keys than it was
 * given.
 */
import { createPrivateKey } from "node:crypto";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

/** Shorter strings would cause false matches. */
const LENGTH_MIN = 16;
/** The number of four-byte windows in the shortest secret. */
const STEP = LENGTH_MIN - 3;
const PEM_LINE = /^[A-Za-z0-9+/=]{16,}$/gm;
const WORD = /[^\s"',:;@/]{16,}/g;

/** The forms of a private key in memory: its PEM lines, and its private number in both byte orders. */
function formsOfKey(pem: string): Buffer[] {
  const lines = (pem.match(PEM_LINE) ?? []).map((line) => Buffer.from(line));
  const { d } = createPrivateKey(pem).export({ format: "jwk" });
  const number = Buffer.from(d ?? "", "base64url");
  return [...lines, number, Buffer.from(number).reverse()];
}

function formsIn(text: string): Buffer[] {
  if (text.includes("PRIVATE KEY-----")) return formsOfKey(text);
  // Certificates are public.
  if (text.includes("-----BEGIN")) return [];
  return (text.match(WORD) ?? []).map((word) => Buffer.from(word));
}

/** Every form of every secret in these folders' files. Throws if a file cannot be read. */
export function secretsIn(folders: readonly string[]): Buffer[] {
  const found = new Map<string, Buffer>();
  for (const folder of folders.filter((path) => existsSync(path)))
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      // A secret may be a symbolic link to another disk.
      if (!statSync(join(folder, entry.name), { throwIfNoEntry: false })?.isFile()) continue;
      for (const form of formsIn(readFileSync(join(folder, entry.name), "utf8")))
        if (form.length >= LENGTH_MIN) found.set(form.toString("latin1"), form);
    }
  return [...found.values()];
}

/** Finds all secrets in one pass. It checks every {@link STEP}th position, which hits each secret at least once. */
export class SecretBlanker {
  readonly #overlap: number;
  /** Four bytes → the secrets that contain them, and the offset. */
  readonly #places = new Map<number, { readonly secret: Buffer; readonly offset: number }[]>();
  /** A prefilter on the first two of those bytes, which rules out most positions. */
  readonly #first = new Uint8Array(2 ** 16);

  /** @param secrets each of at least 16 bytes */
  constructor(secrets: readonly Buffer[]) {
    this.#overlap = Math.max(0, ...secrets.map(({ length }) => length - 1));
    for (const secret of secrets)
      for (let offset = 0; offset < STEP; offset++) {
        const four = secret.readUInt32LE(offset);
        this.#first[four & 0xffff] = 1;
        this.#places.set(four, [...(this.#places.get(four) ?? []), { secret, offset }]);
      }
  }

  /** Zeroes every secret, including those that span two pieces. Modifies the pieces in place. */
  async *blanked(pieces: AsyncIterable<Buffer> | Iterable<Buffer>): AsyncGenerator<Buffer, void> {
    let held = Buffer.alloc(0);
    for await (const piece of pieces) {
      const bytes = held.length === 0 ? piece : Buffer.concat([held, piece]);
      this.#blank(bytes);
      const done = Math.max(0, bytes.length - this.#overlap);
      if (done > 0) yield bytes.subarray(0, done);
      held = Buffer.from(bytes.subarray(done));
    }
    if (held.length > 0) yield held;
  }

  #blank(bytes: Buffer): void {
    for (let at = 0; at + 4 <= bytes.length; at += STEP) {
      if (this.#first[(bytes[at] as number) | ((bytes[at + 1] as number) << 8)] === 0) continue;
      for (const { secret, offset } of this.#places.get(bytes.readUInt32LE(at)) ?? []) {
        const from = at - offset;
        const isThere = from >= 0 && secret.equals(bytes.subarray(from, from + secret.length));
        if (isThere) bytes.fill(0, from, from + secret.length);
      }
    }
  }
}
