/**
 * Authenticated encryption of a backup, as a stream.
 *
 *   header (56)   magic 8 | salt 32 | key check 16
 *   each chunk    up to 64 KiB of AES-256-GCM ciphertext | tag 16
 *
 * scrypt derives the AES key and the key check from the key file and the salt, so every backup has its own key. A chunk's nonce is its
 * number and a flag that marks the last chunk: chunks cannot be reordered, dropped or appended. The last chunk is always shorter than
 * the others, possibly empty. No byte is passed on before its chunk has been authenticated.
 */
import { createCipheriv, createDecipheriv, randomBytes, scryptSync, timingSafeEqual } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { tryOr } from "../adapters/try-or.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import { ByteReader } from "./byte-reader.ts";
import { fileError } from "./file-errors.ts";
import { damagedFile } from "./format.ts";

const MAGIC = Buffer.from("RDBTENC1");
const SALT_BYTES = 32;
const AES_KEY_BYTES = 32;
const CHECK_BYTES = 16;
const TAG_BYTES = 16;
const CHUNK_BYTES = 65_536;
const KEY_BYTES = { min: 32, max: 4_096 };
const SCRYPT = { N: 16_384, r: 8, p: 1 };

export interface BackupKey {
  readonly file: string;
  readonly secret: Buffer;
}

/** Line breaks at the end are ignored, so that a key survives a copy through an editor or a password manager. */
export function readKeyFile(file: string): BackupKey {
  const wrong = new RefusedError(
    `--key-file: ${file} must be a file of ${KEY_BYTES.min} to ${KEY_BYTES.max} bytes; create one with: openssl rand -base64 32`,
  );
  try {
    const stats = statSync(file);
    if (!stats.isFile() || stats.size < KEY_BYTES.min || stats.size > KEY_BYTES.max) throw wrong;
    const text = readFileSync(file, "latin1").replace(/[\r\n]+$/, "");
    // A binary key of the minimum size may happen to end in a line break.
    if (text.length < KEY_BYTES.min - 2) throw wrong;
    return { file, secret: Buffer.from(text, "latin1") };
  } catch (error) {
    throw fileError(error, "read", file);
  }
}

function derive({ secret }: BackupKey, salt: Buffer): { aesKey: Buffer; check: Buffer } {
  const derived = scryptSync(secret, salt, AES_KEY_BYTES + CHECK_BYTES, SCRYPT);
  return { aesKey: derived.subarray(0, AES_KEY_BYTES), check: derived.subarray(AES_KEY_BYTES) };
}

function nonceOf(number: number, isLast: boolean): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeUIntBE(number, 5, 6);
  nonce.writeUInt8(Number(isLast), 11);
  return nonce;
}

export async function* encrypt(source: AsyncIterable<Uint8Array>, key: BackupKey): AsyncGenerator<Buffer, void> {
  const salt = randomBytes(SALT_BYTES);
  const { aesKey, check } = derive(key, salt);
  yield Buffer.concat([MAGIC, salt, check]);
  const reader = new ByteReader(source);
  for (let number = 0, isLast = false; !isLast; number++) {
    const plain = await reader.read(CHUNK_BYTES);
    isLast = plain.length < CHUNK_BYTES;
    const cipher = createCipheriv("aes-256-gcm", aesKey, nonceOf(number, isLast));
    yield Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
  }
}

/** Passes an unencrypted file through, unless a key was given: anybody could have put such a file in the place of the real one. */
export async function* decrypt(
  file: string,
  source: AsyncIterable<Uint8Array>,
  key: BackupKey | undefined,
): AsyncGenerator<Buffer, void> {
  const reader = new ByteReader(source);
  const start = await reader.read(MAGIC.length);
  if (!start.equals(MAGIC)) {
    if (key) throw new RefusedError(`${file} is not an encrypted backup; leave out --key-file if that is expected`);
    yield start;
    yield* reader.take(Number.POSITIVE_INFINITY);
    return;
  }
  if (!key) throw new RefusedError(`${file} is encrypted; pass its key with --key-file`);
  const header = await reader.read(SALT_BYTES + CHECK_BYTES);
  if (header.length < SALT_BYTES + CHECK_BYTES) throw damagedFile(file, "it is truncated");
  const { aesKey, check } = derive(key, header.subarray(0, SALT_BYTES));
  if (!timingSafeEqual(check, header.subarray(SALT_BYTES)))
    throw new RefusedError(`${key.file} is the wrong key for ${file}, or the header of the backup is damaged`);
  for (let number = 0, isLast = false; !isLast; number++) {
    const chunk = await reader.read(CHUNK_BYTES + TAG_BYTES);
    if (chunk.length < TAG_BYTES) throw damagedFile(file, "it is truncated");
    isLast = chunk.length < CHUNK_BYTES + TAG_BYTES;
    const plain = openChunk(aesKey, nonceOf(number, isLast), chunk);
    if (!plain) throw damagedFile(file, `chunk ${number} fails authentication; it was modified or truncated`);
    yield plain;
  }
}

function openChunk(aesKey: Buffer, nonce: Buffer, chunk: Buffer): Buffer | undefined {
  const decipher = createDecipheriv("aes-256-gcm", aesKey, nonce, { authTagLength: TAG_BYTES });
  decipher.setAuthTag(chunk.subarray(-TAG_BYTES));
  return tryOr(() => Buffer.concat([decipher.update(chunk.subarray(0, -TAG_BYTES)), decipher.final()]), undefined);
}
