import { expect, test, vi } from "vitest";
import type { ObjectStorage, StoredObject } from "../adapters/s3/index.ts";
import { bucketStore } from "../archive/backup-store.ts";
import { openBackup } from "./bucket-search.ts";
import { prune } from "./prune.ts";

const FOLDER = "s3://bucket/redoubt";
const OLD = `${FOLDER}/shop-20260301T120000Z.backup`;
const NEW = `${FOLDER}/shop-20260302T120000Z.backup`;
const FOREIGN = `${FOLDER}/other-20260301T120000Z.backup`;
const MANUAL = `${FOLDER}/today.backup`;

type Upload = [url: string, hidden?: StoredObject["hidden"]];

const failing = (status: number) => () => Promise.reject(Object.assign(new Error(`HTTP ${status}`), { status }));

/** With a policy for `redoubt/*`. An upload's index is its version and its ETag. */
function bucketWith(uploads: Upload[], changes: Partial<ObjectStorage> = {}): ObjectStorage {
  const versions = uploads
    .map(([url, hidden], at) => ({ url, bytes: 1, modifiedAt: at * 1_000, etag: `${at}`, ...(hidden && { hidden }) }))
    .reverse();
  const current = versions.filter(({ hidden }) => !hidden);
  const listed = versions.map((each) => ({ ...each, versionId: each.etag }));
  const storage: Partial<ObjectStorage> = {
    find: async (url) => (url === FOLDER ? failing(403)() : current.find((each) => each.url === url)),
    list: async (folder) => (folder === FOLDER ? current : []),
    versionsIn: async (folder) => (folder === FOLDER ? listed : []),
    versionsOf: async (url) => listed.filter((each) => each.url === url),
    remove: async () => "marker",
  };
  return { ...storage, ...changes } as ObjectStorage;
}

async function open(storage: ObjectStorage, url = FOLDER): Promise<string[]> {
  const lines: string[] = [];
  const { file } = await openBackup(storage, url, (line) => lines.push(line));
  return [file, ...lines.filter((line) => line.startsWith("warning"))];
}

test.each<[string, Upload[], string, string, string?]>([
  ["a pruned backup is ignored", [[OLD, "deleted"], [NEW]], FOLDER, NEW],
  ["the newest was deleted", [[OLD], [NEW, "deleted"]], FOLDER, `${NEW}?versionId=1`, "was deleted"],
  ["the newest was overwritten", [[NEW, "overwritten"], [NEW]], FOLDER, `${NEW}?versionId=0`, "was overwritten"],
  ["an older one was overwritten", [[OLD, "overwritten"], [NEW], [OLD]], FOLDER, NEW],
  ["an operator used a name twice", [[MANUAL, "overwritten"], [MANUAL]], FOLDER, MANUAL],
  ["another cluster has left", [[FOREIGN, "deleted"], [NEW]], FOLDER, NEW, "another cluster"],
  ["a deleted one is named", [[OLD, "deleted"], [NEW]], OLD, `${OLD}?versionId=0`, "was deleted"],
  ["an overwritten one is named", [[OLD, "overwritten"], [OLD]], OLD, OLD, `${OLD}?versionId=0`],
])("the backup to read: %s", async (...[, uploads, url, file, warning]) => {
  expect(await open(bucketWith(uploads), url)).toEqual(warning ? [file, expect.stringContaining(warning)] : [file]);
});

test("another cluster's backup does not take the place of a deleted one", async () => {
  await expect(open(bucketWith([[FOREIGN], [NEW, "deleted"]]))).rejects.toThrow("several clusters");
});

test("versions need not be listable, but the folder must be", async () => {
  expect(await open(bucketWith([[NEW]], { versionsIn: failing(501) }))).toEqual([NEW]);
  expect(await open(bucketWith([[NEW]], { versionsIn: failing(403) }))).toEqual([NEW, expect.stringContaining("403")]);
  await expect(open(bucketWith([[NEW]], { list: failing(403) }))).rejects.toThrow("403");
});

test("a backup without a version is read with the ETag of the ordinary listing", async () => {
  const read = vi.fn<ObjectStorage["read"]>();
  const versionsIn = async () => [{ url: NEW, bytes: 1, modifiedAt: 0, etag: "of-its-chunks-2", versionId: "null" }];
  const { source } = await openBackup(bucketWith([[NEW]], { versionsIn, read }), FOLDER, () => undefined);
  source.read();
  expect(read).toHaveBeenCalledWith(expect.objectContaining({ etag: "0", versionId: undefined }));
});

test.each<[string, Upload[], string[]]>([
  ["its own version and the marker", [[OLD]], ["0", "marker"]],
  ["nothing that somebody else deleted", [[OLD, "deleted"]], []],
  ["nothing that was overwritten with as many bytes", [[OLD, "overwritten"], [OLD]], []],
])("pruning removes %s", async (_what, uploads, removed) => {
  const removeVersion = vi.fn<ObjectStorage["removeVersion"]>();
  const store = bucketStore(bucketWith(uploads, { removeVersion }));
  expect(await prune([{ file: OLD, bytes: 1, etag: "0" }], NEW, 1, store)).toEqual({ forgotten: [OLD], warnings: [] });
  expect(removeVersion.mock.calls).toEqual(removed.map((id) => [OLD, id]));
});
