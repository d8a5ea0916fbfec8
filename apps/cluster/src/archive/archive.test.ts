import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { beforeEach, expect, test } from "vitest";
import { useScratch } from "../adapters/testing/scratch.test-support.ts";
import { readArchive } from "./archive-reader.ts";
import { archiveOf, type Content, writeArchive } from "./archive-writer.ts";
import { ABOUT_FILE, type About, BACKUP_FORMAT } from "./format.ts";

const about: About = {
  kind: "redoubt-backup",
  format: BACKUP_FORMAT,
  cluster: "redoubt-1",
  moment: "2026-01-02T03:04:05.678Z",
  databases: { auth: { schema: "auth", migrations: ["one"] } },
};
const BUNDLE = `applications/${"a".repeat(64)}/execution-worker-of-the-bank.mjs`;

const scratch = useScratch();
let file: string;
beforeEach(() => {
  file = join(scratch.path, "saved.backup");
});

async function write(first: object = about): Promise<void> {
  async function* contents(): AsyncGenerator<Content> {
    yield { name: ABOUT_FILE, text: JSON.stringify(first) };
    yield { name: "nodes/node-1/state-replica-1/journal/0000000001.segment", text: "0123456789".repeat(30_000) };
    yield { name: BUNDLE, text: "" };
    yield { name: "databases/auth/user/00000000.json", text: '"é"\n' };
  }
  await writeArchive(file, contents());
}

async function read(): Promise<Record<string, string>> {
  const found: Record<string, string> = {};
  await readArchive(file, {
    about: async (read) => void expect(read).toEqual(about),
    file: async (name, pieces) => {
      const bytes: Buffer[] = [];
      for await (const piece of pieces) bytes.push(piece);
      found[name] = Buffer.concat(bytes).toString();
    },
  });
  return found;
}

test("what was written is read back, only its owner can read it, and tar can open it", async () => {
  await write();
  expect(await read()).toEqual({
    "nodes/node-1/state-replica-1/journal/0000000001.segment": "0123456789".repeat(30_000),
    [BUNDLE]: "",
    "databases/auth/user/00000000.json": '"é"\n',
  });
  expect(statSync(file).mode & 0o777).toBe(0o600);
  const folder = join(scratch.path, "opened");
  execFileSync("/bin/sh", ["-c", `mkdir "$1" && tar -xzf "$0" -C "$1"`, file, folder]);
  expect(readFileSync(join(folder, "databases/auth/user/00000000.json"), "utf8")).toBe('"é"\n');
  expect(existsSync(join(folder, BUNDLE))).toBe(true);
});

test("a failed backup leaves no file, and no file is overwritten", async () => {
  async function* failing(): AsyncGenerator<Content> {
    yield { name: ABOUT_FILE, text: JSON.stringify(about) };
    throw new Error("the database went away");
  }
  await expect(writeArchive(file, failing())).rejects.toThrow("the database went away");
  expect([existsSync(file), existsSync(`${file}.part`)]).toEqual([false, false]);
  writeFileSync(file, "mine");
  await expect(write()).rejects.toThrow("already exists");
  expect(readFileSync(file, "utf8")).toBe("mine");
});

test("a draft that fails its check never gets the name of a backup", async () => {
  const check = (draft: string) => Promise.reject(new Error(`${statSync(draft).size > 0 && draft} is wrong`));
  await expect(writeArchive(file, [], undefined, { check })).rejects.toThrow(`${file}.part is wrong`);
  expect([existsSync(file), existsSync(`${file}.part`)]).toEqual([false, false]);
});

test("the draft of another backup to the same file is neither published nor removed", async () => {
  const check = async (draft: string): Promise<void> => {
    rmSync(draft);
    writeFileSync(draft, "of another cluster");
  };
  await expect(writeArchive(file, [], undefined, { check })).rejects.toThrow("was removed or replaced");
  expect([existsSync(file), readFileSync(`${file}.part`, "utf8")]).toEqual([false, "of another cluster"]);
});

test("a file that is truncated anywhere is refused", async () => {
  await write();
  const whole = readFileSync(file);
  for (const length of [0, 5, 200, Math.floor(whole.length / 2), whole.length - 30, whole.length - 1]) {
    writeFileSync(file, whole.subarray(0, length));
    await expect(read(), `${length} of ${whole.length} bytes`).rejects.toThrow(/it is truncated|not a Redoubt backup/);
  }
});

test("a flipped byte is found, wherever it is", async () => {
  await write();
  const plain = gunzipSync(readFileSync(file));
  for (const text of ["5678901234", BUNDLE.slice(0, 30), '"é"']) {
    const changed = Buffer.from(plain);
    const at = changed.indexOf(text);
    expect(at).toBeGreaterThan(0);
    changed.writeUInt8(changed.readUInt8(at) ^ 1, at);
    writeFileSync(file, gzipSync(changed));
    await expect(read(), text).rejects.toThrow("is damaged");
  }
});

test.each([
  ["some text", "not a Redoubt backup"],
  [gzipSync("some text"), "not a Redoubt backup"],
  [gzipSync(Buffer.alloc(10_240)), "not a Redoubt backup"],
])("a foreign file is refused as such", async (content, message) => {
  writeFileSync(file, content);
  await expect(read()).rejects.toThrow(message);
});

test("one of a newer version is refused by its format; a missing one and a folder by their names", async () => {
  await write({ ...about, format: BACKUP_FORMAT + 1 });
  await expect(read()).rejects.toThrow(`newer version of Redoubt (format ${BACKUP_FORMAT + 1}`);
  file = join(scratch.path, "nothing");
  await expect(read()).rejects.toThrow(`${file}: it does not exist`);
  file = scratch.path;
  await expect(read()).rejects.toThrow("is a folder");
});

test.each([-1, 0, 4, 7])("a write that is aborted at entry %i gives the reason and leaves no file", async (at) => {
  const [interruption, reason] = [new AbortController(), new Error("interrupted")];
  function* contents(): Generator<Content> {
    for (let number = 0; number < 8; number++) {
      if (number === at) interruption.abort(reason);
      yield { name: `entry-${number}`, text: "x".repeat(2 ** 20) };
    }
  }
  if (at < 0) interruption.abort(reason);
  await expect(writeArchive(file, contents(), interruption.signal)).rejects.toBe(reason);
  expect(readdirSync(scratch.path)).toEqual([]);
});

test("a backup reads ahead only after it has rested", async () => {
  const events: string[] = [];
  const hasRead = Promise.withResolvers<void>();
  async function* read() {
    events.push("read");
    hasRead.resolve();
    yield Buffer.from("a");
  }
  const spare = { rest: async () => events.push("rest") };
  const archive = archiveOf([{ name: "a", size: 1, read }], undefined, undefined, spare as never);
  await archive.next();
  await hasRead.promise;
  expect(events.slice(0, 2)).toEqual(["rest", "read"]);
  await archive.return();
});
