import { randomUUID } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { useScratch } from "../adapters/testing/scratch.test-support.ts";
import { checkTargetFolder } from "../archive/backup-places.ts";
import { dropPostgresEnvironment } from "../env.ts";
import { backup, restore } from "./commands.ts";
import { put, writeStoredCluster } from "./stored-cluster.test-support.ts";

const scratch = useScratch();
const at = (name: string): string => join(scratch.path, name);
const ignore = (): void => undefined;
const { signal } = new AbortController();

beforeEach(() => {
  put(scratch.path, "used/file", "");
  writeFileSync(at("text"), "no backup");
  writeFileSync(at("archive"), gzipSync("no backup"));
  symlinkSync(at("unmounted"), at("dangling"));
});

test.each([
  ["text", "new", "text is not a Redoubt backup"],
  ["archive", "new", "archive is not a Redoubt backup"],
  ["nothing", "new", "nothing: it does not exist"],
  ["archive", "used", "used is not empty (it contains file)"],
  ["archive", "text", "text is a file"],
  ["archive", "dangling", "dangling is a broken symbolic link"],
])("restoring %s to %s is refused, and leaves everything as it was", async (file, data, message) => {
  const before = readdirSync(scratch.path);
  await expect(restore({ data: at(data), file: at(file) }, ignore, signal)).rejects.toThrow(message);
  expect(readdirSync(scratch.path)).toEqual(before);
});

test("a folder without a cluster is not backed up", async () => {
  await expect(backup({ data: at("used"), file: at("saved") }, ignore, signal)).rejects.toThrow(
    "there is no cluster in",
  );
  expect(readdirSync(at("used"))).toEqual(["file"]);
});

test.each([
  ["text", undefined, "text already exists"],
  ["dangling", undefined, "dangling already exists"],
  ["dangling/saved", undefined, "dangling is a broken symbolic link"],
  ["missing/saved", undefined, "missing: it does not exist"],
  ["data/secrets/saved", undefined, "backups cannot be stored in"],
  ["saved", "data/secrets/user-key", "is inside the data folder"],
  ["saved", "text", "must be a file of 32 to 4096 bytes"],
])("a backup to %s with the key %s is refused, and recorded for the audit log", async (file, key, message) => {
  await writeStoredCluster(at("data"));
  const request = { data: at("data"), file: at(file), ...(key && { keyFile: at(key) }) };
  await expect(backup(request, ignore, signal)).rejects.toThrow(message);
  const records = readdirSync(at("data/backup-runs")).map((name) =>
    readFileSync(at(`data/backup-runs/${name}`), "utf8"),
  );
  expect(records.map((text) => JSON.parse(text).result.error)).toEqual([expect.stringContaining(message)]);
});

test("a target inside the data folder is recognised through a link, and a neighbour is not mistaken for one", () => {
  for (const folder of ["data/backups", "data-2"]) mkdirSync(at(folder), { recursive: true });
  symlinkSync(at("data/backups"), at("link"));
  expect(checkTargetFolder(at("data"), at("link"))).toContain("is inside the data folder");
  expect(checkTargetFolder(at("data"), at("data-2"))).toBeUndefined();
});

test("every PG variable is dropped, and no other", () => {
  for (const name of ["PGSSLMODE", "PGOPTIONS", "PGCLIENT_ENCODING", "GPG_TTY"]) vi.stubEnv(name, "x");
  dropPostgresEnvironment();
  expect(Object.keys(process.env).filter((name) => /^PG|^GPG_TTY$/.test(name))).toEqual(["GPG_TTY"]);
  vi.unstubAllEnvs();
});

test("nothing is sent to a bucket without a key, by a command or by a schedule of an earlier release", async () => {
  await writeStoredCluster(at("data"));
  for (const name of ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"]) vi.stubEnv(name, undefined);
  onTestFinished(() => void vi.unstubAllEnvs());
  const request = { data: at("data"), file: "s3://bucket/today.backup" };
  const refusal = /--key-file.*--allow-unencrypted/;
  await expect(backup(request, ignore, signal)).rejects.toThrow(refusal);
  await expect(backup({ ...request, scheduled: { id: randomUUID(), keep: 7 } }, ignore, signal)).rejects.toThrow(
    refusal,
  );
  await expect(backup({ ...request, allowUnencrypted: true }, ignore, signal)).rejects.toThrow(
    "needs AWS_ACCESS_KEY_ID",
  );
});
