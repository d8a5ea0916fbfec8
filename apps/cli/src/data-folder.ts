/** Locates a running cluster from its data folder: the manager's address and the local administration token. */
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { shellWord } from "@redoubt/shared";
import { decodeTextFile } from "@redoubt/shared";
import { z } from "zod";
import { CommandFailure } from "./failure.ts";

const endpointsSchema = z.object({
  administration: z.array(z.object({ server: z.string(), url: z.string(), primary: z.boolean() })).min(1),
});

const nodeSchema = z.object({ name: z.string(), isRemoved: z.boolean().optional() });

interface LocalCluster {
  readonly data: string;
  /** Of the manager's primary. */
  readonly url: string;
  readonly token: string;
}

export function findCluster(folder: string, apiToken?: string): LocalCluster {
  const data = resolve(folder);
  const endpoints = readOwn(data, "run/endpoints.json");
  if (endpoints === undefined) throw new CommandFailure(absence(data, folder));
  const { administration } = endpointsSchema.parse(JSON.parse(endpoints));
  const manager = administration.find((entry) => entry.primary) ?? administration[0];
  const token = apiToken ?? readOwn(data, "secrets/admin-token")?.trim();
  if (!manager || !token)
    throw new CommandFailure(`${data} has no administration token; redoubt up --data ${shellWord(data)} creates one`);
  return { data, url: manager.url, token };
}

/** Why this host's manager refuses its database, if it does. */
export const databaseRefusal = (data: string): string | undefined => readOwn(data, "run/database-refusal");

/** Undefined unless the folder is that of a joined host. */
export function joinedNode(folder: string): { name: string; isRemoved?: boolean | undefined } | undefined {
  const text = readOwn(resolve(folder), "node.json");
  return text === undefined ? undefined : nodeSchema.parse(JSON.parse(text));
}

/** A joined host with a manager serves the administration API like the first host. */
export const isPlainJoinedHost = (folder: string): boolean =>
  joinedNode(folder) !== undefined && readOwn(resolve(folder), "run/endpoints.json") === undefined;

/** Distinguishes a stopped cluster from a missing one. */
function absence(data: string, folder: string): string {
  if (statSync(data, { throwIfNoEntry: false })?.isDirectory() === false)
    return `${data} is a file; --data must be a cluster's data folder`;
  if (joinedNode(data) !== undefined)
    return `${data} is a joined host without a running manager; run this command on a manager's host, or with --url`;
  return readOwn(data, "cluster.json") === undefined
    ? `no cluster found in ${data}; start one with: redoubt up --data ${shellWord(folder)}, or pass another folder with --data`
    : `the cluster in ${data} is not running; start it with: redoubt up --data ${shellWord(folder)}`;
}

/** Reads a file in the data folder; undefined if it does not exist. An unreadable file is reported as an error. */
function readOwn(data: string, file: string): string | undefined {
  try {
    return decodeTextFile(readFileSync(join(data, file)));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ENOTDIR") return undefined;
    if (code !== "EACCES" && code !== "EPERM") throw error;
    throw new CommandFailure(`${join(data, file)} is readable only by ${ownerOf(data)}; run this command as that user`);
  }
}

/** The name of a path's owner, if the system provides it. */
function ownerOf(path: string): string {
  try {
    const { uid } = statSync(path);
    const line = readFileSync("/etc/passwd", "utf8")
      .split("\n")
      .find((entry) => entry.split(":")[2] === String(uid));
    return line?.split(":")[0] ?? `user ${uid}`;
  } catch {
    return "its owner";
  }
}

/** True while a node agent or its keeper is alive; they restart everything else. */
export function isRunning(data: string): boolean {
  const run = join(data, "run");
  if (!existsSync(run) || existsSync(join(run, "ending"))) return false;
  return readdirSync(run).some((name) => /^node-(\d+|keeper)\.json$/.test(name) && isAlive(join(run, name)));
}

/** A zombie is dead, and so is a recorded process whose pid has been reused. */
function isAlive(recordFile: string): boolean {
  try {
    const { pid, startTicks } = JSON.parse(readFileSync(recordFile, "utf8")) as { pid: number; startTicks?: number };
    process.kill(pid, 0);
    if (startTicks === undefined || !existsSync("/proc/self/stat")) return true;
    const stat = readFileSync(`/proc/${pid}/stat`, "latin1");
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return fields[0] !== "Z" && Number(fields[19]) === startTicks;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}
