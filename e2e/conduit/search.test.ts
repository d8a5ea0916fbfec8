import { hash } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { brotliCompressSync, gzipSync } from "node:zlib";
import { expect, onTestFinished, test } from "vitest";
import { searchFolder } from "./search.ts";

const TEXT = "Zq0123456789abcdef01";
const sentence = Buffer.from(`some words, ${TEXT} "and more". `.repeat(100));

const compressed = brotliCompressSync(sentence);

function tarEntry([name, bytes]: readonly [string, Buffer]): Buffer {
  const entry = Buffer.alloc(512 + Math.ceil(bytes.length / 512) * 512);
  entry.write(name);
  entry.write(bytes.length.toString(8), 124);
  entry.write("ustar", 257);
  bytes.copy(entry, 512);
  return entry;
}

function journalArchive(): Buffer {
  const head = Buffer.alloc(108);
  head.write("RDBTARC1", 64);
  head.writeUInt32LE(1, 84);
  head.writeUInt32LE(head.length, 100);
  head.writeUInt32LE(compressed.length, 104);
  return Buffer.concat([head, compressed]);
}

test("the search finds a string in every encoding and compressed format, and nowhere else", () => {
  const folder = mkdtempSync(join(tmpdir(), "redoubt-search-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const payload = Buffer.concat([Buffer.alloc(36), compressed]);
  const backup = {
    "clean.txt": Buffer.from("nothing"),
    "1.archive": journalArchive(),
    "rows.json": Buffer.from(
      JSON.stringify(`(1,"\\\\xc1${"ab".repeat(95)}","\\\\xc1${hash("sha256", payload)}${payload.toString("hex")}")`),
    ),
  };
  const files = {
    backup: gzipSync(Buffer.concat(Object.entries(backup).map(tarEntry))),
    "base64-0": btoa(`${TEXT}!`),
    "base64-1": btoa(`a${TEXT}!`),
    "base64-2": btoa(`ab${TEXT}!`),
    escaped: [...TEXT].map((letter) => `\\u00${letter.charCodeAt(0).toString(16)}`).join(""),
    hex: sentence.toString("hex"),
    json: JSON.stringify(JSON.stringify(String(sentence))),
    utf16: Buffer.from(TEXT, "utf16le"),
  };
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
  expect(searchFolder(folder, [TEXT, "XjNotInAnyOfTheFiles"]).found).toEqual([
    ["backup/1.archive", "backup/rows.json", ...Object.keys(files).slice(1)],
    [],
  ]);
});

test("the search finds a string that LevelDB has compressed", async () => {
  const folder = mkdtempSync(join(tmpdir(), "redoubt-search-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const { ClassicLevel } = createRequire(new URL("../../apps/cluster/package.json", import.meta.url))("classic-level");
  const store = new ClassicLevel(folder);
  // The string is then stored as two references to its halves.
  const halves = `${TEXT.slice(0, 10)} and ${TEXT.slice(10)} `.repeat(50);
  for (let key = 0; key < 200; key++) await store.put(`key ${key}`, halves + (key === 150 ? TEXT : ""));
  await store.compactRange("a", "z");
  await store.close();
  const [[table = ""] = []] = searchFolder(folder, [TEXT]).found;
  expect([table.endsWith(".ldb"), readFileSync(join(folder, table)).includes(TEXT)]).toEqual([true, false]);
});
