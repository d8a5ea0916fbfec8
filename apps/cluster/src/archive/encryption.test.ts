import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { testFolder } from "../../../../tooling/test/test-folder.test-support.ts";
import { collect } from "./byte-reader.ts";
import { type BackupKey, decrypt, encrypt, readKeyFile } from "./encryption.ts";

const HEADER = 56;
const CHUNK = 65_536;
const SEALED = CHUNK + 16;
const key = { file: "the.key", secret: randomBytes(32) };

const seal = (plain: Buffer) => collect(encrypt(Readable.from([plain]), key));
const open = (sealed: Buffer, using: BackupKey | undefined) =>
  collect(decrypt("the.backup", Readable.from([sealed]), using));

test.each([0, CHUNK - 1, CHUNK, 2 * CHUNK + 1])("%i bytes come back unchanged", async (size) => {
  const plain = randomBytes(size);
  expect((await open(await seal(plain), key)).equals(plain)).toBe(true);
});

test("neither the text nor the key appears, and no two files are alike", async () => {
  const plain = Buffer.from("a secret of the cluster");
  const [one, other] = [await seal(plain), await seal(plain)];
  expect([one.includes(plain), one.includes(key.secret), other.includes(one.subarray(HEADER))]).toEqual([
    false,
    false,
    false,
  ]);
});

test("a wrong key, no key, and a plain file in the place of an encrypted one are refused", async () => {
  const sealed = await seal(Buffer.from("text"));
  await expect(open(sealed, { file: "other.key", secret: randomBytes(32) })).rejects.toThrow(
    "other.key is the wrong key",
  );
  await expect(open(sealed, undefined)).rejects.toThrow("is encrypted; pass its key with --key-file");
  await expect(open(Buffer.from("plain text"), key)).rejects.toThrow("is not an encrypted backup");
});

test("chunks cannot be changed, swapped, dropped or appended", async () => {
  const sealed = await seal(randomBytes(2 * CHUNK + 100));
  const header = sealed.subarray(0, HEADER);
  const chunk = (number: number) => sealed.subarray(HEADER + number * SEALED, HEADER + (number + 1) * SEALED);
  const flipped = Buffer.from(chunk(1));
  flipped.writeUInt8(flipped.readUInt8(7) ^ 1, 7);
  for (const chunks of [
    [chunk(0), flipped, chunk(2)],
    [chunk(1), chunk(0), chunk(2)],
    [chunk(0), chunk(2)],
    [chunk(0), chunk(1)],
    [chunk(0), chunk(1), chunk(2), Buffer.from("x")],
    [],
  ])
    await expect(open(Buffer.concat([header, ...chunks]), key)).rejects.toThrow("the.backup is damaged");
});

test("a key file may end with line breaks, but must not consist of them", () => {
  const scratch = testFolder();
  const file = join(scratch, "key");
  writeFileSync(file, `${"k".repeat(44)}\r\n`);
  expect(readKeyFile(file).secret.toString()).toBe("k".repeat(44));
  writeFileSync(file, "\n".repeat(44));
  expect(() => readKeyFile(file)).toThrow("32 to 4096 bytes");
});
