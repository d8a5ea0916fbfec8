/**
 * Redacts the cluster's keys from a server's archive by zeroing every occurrence in memory, files and logs. Users who
 * may read an archive need not be trusted with keys, and a compromised process may have read more keys than it was
 * given.
 */
import { createPrivateKey } from "node:crypto";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

/** Shorter ones would be found where they are not meant. */
const LENGTH_MIN = 16;
/** Places of four bytes in the shortest secret. */
const STEP = LENGTH_MIN - 3;
const PEM_LINE = /^[A-Za-z0-9+/=]{16,}$/gm;
const WORD = /[^\s"',:;@/]{16,}/g;

/** How a private key may lie in memory: its text by lines, and its number with either end first. */
function formsOfKey(pem: string): Buffer[] {
  const lines = (pem.match(PEM_LINE) ?? []).map((line) => Buffer.from(line));
  const { d } = createPrivateKey(pem).export({ format: "jwk" });
  const number = Buffer.from(d ?? "", "base64url");
  return [...lines, number, Buffer.from(number).reverse()];
}

function formsIn(text: string): Buffer[] {
  if (text.includes("PRIVATE KEY-----")) return formsOfKey(text);
  // Certificates are shown to everybody.
  if (text.includes("-----BEGIN")) return [];
  return (text.match(WORD) ?? []).map((word) => Buffer.from(word));
}

/** Every form of every secret in the files of these folders; one that cannot be read is no secret of this user's. */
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

/** Finds all secrets in one pass: of {@link STEP} neighbouring places every secret has one at which it is looked up. */
export class SecretBlanker {
  readonly #overlap: number;
  /** Four bytes → secrets that have them, and where. */
  readonly #places = new Map<number, { readonly secret: Buffer; readonly offset: number }[]>();
  /** One for each value of the first two of them that occurs: most places need no further look. */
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

  /** The same bytes with zeros for every secret, also where one lies across two pieces. Changes the pieces it is given. */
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
