import { execFileSync } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, test } from "vitest";
import { temporaryDirectory } from "../adapters/testing/temporary-directory.ts";
import { writeArchive } from "../archive/archive-writer.ts";
import { SUMS_FILE } from "../archive/format.ts";
import { entriesOf, silently, writeStoredCluster } from "./stored-cluster.test-support.ts";
import { inspectBackup, verifyBackup } from "./verify.ts";

const scratch = temporaryDirectory();
const data = join(scratch.path, "data");
const file = join(scratch.path, "saved.backup");
const reading = silently();

beforeAll(() => writeStoredCluster(data));
afterAll(() => scratch.remove());

/** The checksums always match what is written. */
async function write(entries: Map<string, Buffer>, isLeftOut = (_name: string) => false): Promise<void> {
  rmSync(file, { force: true });
  const kept = [...entries].filter(([name]) => !isLeftOut(name));
  await writeArchive(
    file,
    kept.map(([name, bytes]) => ({
      name,
      size: bytes.length,
      async *read() {
        yield bytes;
      },
    })),
  );
}

test.each([false, true])("a backup fails with any one file deleted by tar (earlier version: %s)", async (isOld) => {
  const entries = await entriesOf(data, isOld);
  await write(entries);
  expect(await verifyBackup(file, reading)).toMatchObject({ rows: 9, warnings: [], files: entries.size - 7 });
  // `tar --delete` needs whole records of 10 240 bytes.
  const plain = gunzipSync(readFileSync(file));
  const tar = Buffer.concat([plain], Math.ceil(plain.length / 10_240) * 10_240);
  for (const name of [...entries.keys(), SUMS_FILE]) {
    writeFileSync(file, tar);
    execFileSync("tar", ["--delete", "-f", file, name]);
    writeFileSync(file, gzipSync(readFileSync(file)));
    const message = name === "redoubt-backup.json" ? "is not a Redoubt backup" : `${name} is missing`;
    await expect(verifyBackup(file, reading), name).rejects.toThrow(message);
  }
});

test("a backup fails with any one file left out even if its checksums are consistent", {
  timeout: 60_000,
}, async () => {
  const entries = await entriesOf(data);
  for (const name of [...entries.keys()].slice(1)) {
    await write(entries, (each) => each === name);
    const message = name.startsWith("databases/") ? /has [12] of 3 rows/ : `${name} is missing`;
    await expect(verifyBackup(file, reading), name).rejects.toThrow(message);
  }
});

test("an earlier version's backup without the replicas is refused, for a restore too", async () => {
  await write(await entriesOf(data, true), (name) => name.includes("/state-replica-"));
  await expect(inspectBackup(file, reading)).rejects.toThrow("only 0 of 3 state-replica journals are complete");
});

test("an earlier version's backup without one replica fails verification, but can be restored", async () => {
  await write(await entriesOf(data, true), (name) => name.includes("/state-replica-2/"));
  await expect(verifyBackup(file, reading)).rejects.toThrow("enough copies remain");
  expect((await inspectBackup(file, reading)).gaps.map(({ journal }) => journal.server)).toEqual(["state-replica-2"]);
});
