/** Finds the processes of a data folder by asking the kernel, because a process can outlive its record. */
import { readdirSync, readFileSync, readlinkSync, realpathSync, statSync } from "node:fs";
import { type ProcessRecord, readProcessIdentity } from "../adapters/supervisor/index.ts";
import { tryOr } from "../adapters/try-or.ts";
import { readServerEnvironment } from "../env.ts";

/** The same path may name another folder in a container. */
function isSameFolder(pid: number, path: string, own: string): boolean {
  const [theirs, ours] = [statSync(`/proc/${pid}/root${realpathSync(path)}`), statSync(own)];
  return theirs.dev === ours.dev && theirs.ino === ours.ino;
}

/** Throws for a process that is not a server or an agent. */
function serverOf(pid: number, data: string): string | undefined {
  const variables = readFileSync(`/proc/${pid}/environ`, "utf8").split("\0");
  const environment = readServerEnvironment(Object.fromEntries(variables.map((each) => each.split(/=(.*)/s, 2))));
  return isSameFolder(pid, environment.data, data) ? environment.server : undefined;
}

/** PostgreSQL works in its own data directory, and names its first process there. */
function postgresOf(pid: number, data: string): string | undefined {
  const folder = readlinkSync(`/proc/${pid}/cwd`);
  if (!folder.startsWith(`${realpathSync(data)}/`) || !isSameFolder(pid, data, data)) return undefined;
  const isPostgres = readFileSync(`/proc/${pid}/comm`, "utf8") === "postgres\n";
  return isPostgres && Number.parseInt(readFileSync(`${folder}/postmaster.pid`, "utf8"), 10) === pid
    ? "postgres"
    : undefined;
}

/** All live agents, servers and bundled databases that this user may inspect. Call it once the recorded ones are stopped. */
export function strayProcesses(data: string): ProcessRecord[] {
  const pids = tryOr(() => readdirSync("/proc"), []).map(Number);
  return pids.flatMap((pid) => {
    if (!(pid > 0) || pid === process.pid) return [];
    const name = tryOr(() => serverOf(pid, data), undefined) ?? tryOr(() => postgresOf(pid, data), undefined);
    const identity = name !== undefined && readProcessIdentity(pid);
    return identity ? [{ ...identity, name, startedAt: "" }] : [];
  });
}
