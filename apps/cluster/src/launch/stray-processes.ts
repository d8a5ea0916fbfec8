/** Finds the processes of a data folder by asking the kernel, because a process can outlive its record. */
import { readdirSync, readFileSync, readlinkSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { type ProcessRecord, readProcessIdentity } from "../adapters/supervisor/index.ts";
import { tryOr } from "../adapters/try-or.ts";
import { readServerEnvironment } from "../env.ts";
import { dataLayout } from "../runtime/data-layout.ts";

function isSameFile(one: string, other: string): boolean {
  const [first, second] = [one, other].map((path) => statSync(path, { throwIfNoEntry: false }));
  return first !== undefined && first.dev === second?.dev && first.ino === second.ino;
}

/** The same path may name another folder in a container. */
const isSameFolder = (pid: number, path: string, own: string): boolean =>
  isSameFile(`/proc/${pid}/root${realpathSync(path)}`, own);

/** Throws for a process that is not a server or an agent. */
function serverOf(pid: number, data: string): string | undefined {
  const variables = readFileSync(`/proc/${pid}/environ`, "utf8").split("\0");
  const { server, data: folder } = readServerEnvironment(
    Object.fromEntries(variables.map((each) => each.split(/=(.*)/s, 2))),
  );
  // A separated server sees only a copy of the folder, but writes to its log.
  const isLogging = isSameFile(`/proc/${pid}/fd/1`, join(dataLayout(data).logs, `${server}.log`));
  return isLogging || isSameFolder(pid, folder, data) ? server : undefined;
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
