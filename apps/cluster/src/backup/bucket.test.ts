/** What does not depend on the server. e2e/backup/s3 uses a real one. */
import { expect, test, vi } from "vitest";
import type { ObjectStorage } from "../adapters/s3/index.ts";
import { collect } from "../archive/byte-reader.ts";
import { openBackup, uploadBackup } from "./bucket.ts";
import { withProgress } from "./progress.ts";

const ignore = (): void => undefined;

/** @param names in the order of their upload */
function newestOf(...names: string[]): Promise<unknown> {
  const objects = names.map((name, at) => ({ url: `s3://bucket/${name}`, bytes: 1, modifiedAt: at * 1_000, etag: "" }));
  const storage: Partial<ObjectStorage> = {
    find: async () => undefined,
    list: async () => objects,
    versionsIn: async () => [],
    versionsOf: async () => [],
  };
  return openBackup(storage as ObjectStorage, "s3://bucket", ignore).then(({ file }) => file);
}

test("a folder stands for its last backup, unless several clusters write to it", async () => {
  const [one, other] = ["redoubt-1-20260301T120000Z.backup", "redoubt-2-20260301T120000Z.backup"];
  expect(await newestOf(one, "manual.backup", "notes.txt")).toBe("s3://bucket/manual.backup");
  await expect(newestOf(one, other)).rejects.toThrow(`name one:\n  s3://bucket/${other}\n  s3://bucket/${one}`);
  await expect(newestOf("notes.txt")).rejects.toThrow("neither a backup nor a folder");
});

async function* archive(): AsyncGenerator<Buffer, void> {
  for (let count = 0; count < 20; count++) yield Buffer.alloc(65_536);
}

test.each([
  ["at once", async () => undefined],
  ["after the last byte", collect],
])("an upload is not completed if its check fails %s", async (_when, read) => {
  const complete = vi.fn();
  const storage: Partial<ObjectStorage> = { upload: (_url, pieces) => collect(pieces).then(complete) };
  const check = (copy: AsyncIterable<Buffer>) => read(copy).then(() => Promise.reject(new Error("incomplete")));
  await expect(
    withProgress(ignore, (progress) =>
      uploadBackup(storage as ObjectStorage, "s3://bucket/x", archive(), check, progress),
    ),
  ).rejects.toThrow("incomplete");
  expect(complete).not.toHaveBeenCalled();
});
