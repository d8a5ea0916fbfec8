/** Finds backups in a bucket, including those that somebody has deleted or overwritten where versioning keeps them. */
import { basename } from "node:path";
import { parseS3Url, shellWord, splitS3Version, withS3Version } from "@redoubt/shared";
import { type ObjectStorage, type StoredObject, statusOf } from "../adapters/s3/index.ts";
import { messageOf } from "../archive/file-errors.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import { listProblems, type Source } from "./verify.ts";

/** The name that the manager gives a backup: its cluster, and when it started. */
const SCHEDULED_NAME = /^([\w.-]+)-(\d{8}T\d{6}Z)\.backup$/;

type Print = (line: string) => void;

export interface ListedBackup {
  /** What `verify` and `restore` take. */
  readonly file: string;
  readonly uploadedAt: string;
  readonly bytes: number;
  readonly state: "current" | "deleted" | "overwritten";
}

const clusterOf = ({ url }: StoredObject): string | undefined => SCHEDULED_NAME.exec(basename(url))?.[1];
const nameOf = ({ url, hidden, versionId }: StoredObject): string => withS3Version(url, hidden && versionId);

/** Newest first. Versions of one object that have the same time keep the server's order. */
async function contentsOf(storage: ObjectStorage, folder: string, print: Print): Promise<StoredObject[]> {
  const current = await storage.list(folder);
  const versions = await storage.versionsIn(folder).catch((error: unknown) => {
    // A server without versioning answers "Not Implemented".
    if (statusOf(error) !== 501) print(`warning: deleted backups cannot be found: ${messageOf(error)}`);
    return [];
  });
  // The versions take precedence, because SeaweedFS still lists a deleted object from before versioning as current.
  // But among them it gives a large object without a version an ETag that a conditional read does not accept.
  const etags = new Map(current.map(({ url, etag }) => [url, etag]));
  const readable = (each: StoredObject): StoredObject =>
    each.hidden || each.versionId !== "null" ? each : { ...each, etag: etags.get(each.url) ?? each.etag };
  return (versions.length > 0 ? versions.map(readable) : current)
    .filter(({ url }) => parseS3Url(url) && !url.endsWith("/"))
    .sort((left, right) => right.modifiedAt - left.modifiedAt || right.url.localeCompare(left.url, "en"));
}

export async function listBackups(storage: ObjectStorage, folder: string, print: Print): Promise<ListedBackup[]> {
  return (await contentsOf(storage, folder, print)).map((object) => ({
    file: nameOf(object),
    uploadedAt: new Date(object.modifiedAt).toISOString(),
    bytes: object.bytes,
    state: object.hidden ?? "current",
  }));
}

/** The manager writes each name once, so a later version with other content is somebody else's. */
function withoutOverwrites(newestFirst: readonly StoredObject[]): StoredObject[] {
  const originals = new Map(newestFirst.map(({ url, etag }) => [url, etag]));
  return newestFirst.filter((each) => clusterOf(each) === undefined || each.etag === originals.get(each.url));
}

/** The newest backup of each cluster. */
function choicesIn(newestFirst: readonly StoredObject[]): string[] {
  const choices = new Map<string | undefined, string>();
  for (const each of newestFirst) if (!choices.has(clusterOf(each))) choices.set(clusterOf(each), nameOf(each));
  choices.delete(undefined);
  return [...choices.values()];
}

/** After the loss of a machine, its operator knows the schedule's folder but not the names in it. */
async function newestIn(storage: ObjectStorage, folder: string, print: Print): Promise<StoredObject | undefined> {
  const backups = withoutOverwrites(await contentsOf(storage, folder, print)).filter(({ url }) =>
    url.endsWith(".backup"),
  );
  const [newest, previous] = backups;
  if (!newest) return undefined;
  const choices = choicesIn(backups);
  if (choices.length > 1) {
    if (newest.hidden || choicesIn(backups.filter(({ hidden }) => !hidden)).length > 1)
      throw new RefusedError(`${folder} holds backups of several clusters; name one:${listProblems(choices)}`);
    print(`warning: ${folder} also holds deleted backups of another cluster`);
  }
  const before = previous ? `; the one before it is ${nameOf(previous)}` : "";
  print(`the newest backup in ${folder} is ${nameOf(newest)}${before}`);
  print(`to see all of them, run: redoubt backup list ${shellWord(folder)}`);
  return newest;
}

async function choose(storage: ObjectStorage, url: string, print: Print): Promise<StoredObject> {
  // A policy that allows only `folder/*` denies the question whether `folder` is an object.
  const unlessDenied = (error: unknown) => (statusOf(error) === 403 ? undefined : Promise.reject(error));
  const current = await storage.find(url).catch(unlessDenied);
  const newest = current ? undefined : await newestIn(storage, url, print);
  if (newest) return newest;
  const versions = await storage.versionsOf(url).catch(() => []);
  const chosen = current ?? withoutOverwrites(versions)[0];
  if (!chosen) throw new RefusedError(`${url} is neither a backup nor a folder with files named *.backup`);
  const others = versions.filter(({ etag, hidden }) => hidden && etag !== chosen.etag).map(nameOf);
  if (others.length > 0) print(`warning: ${url} has other versions:${listProblems(others)}`);
  return chosen;
}

/** @param name the URL of a backup, of one of its versions, or of a folder, which stands for its newest backup */
export async function openBackup(
  storage: ObjectStorage,
  name: string,
  print: Print,
): Promise<{ readonly file: string; readonly source: Source }> {
  const { url, versionId } = splitS3Version(name);
  const object = await (versionId === undefined ? choose(storage, url, print) : storage.version(url, versionId));
  if (object.hidden)
    print(
      `warning: ${object.url} was ${object.hidden}, so the version that the bucket has kept is used (see docs/operate/buckets.md#after-an-intrusion)`,
    );
  // Reading by version takes a further permission, which the current object must not need.
  const wanted = { ...object, versionId: object.hidden ? object.versionId : versionId };
  const source = { bytes: wanted.bytes, read: () => storage.read(wanted) };
  return { file: withS3Version(wanted.url, wanted.versionId), source };
}
