/** Processes of this machine, as /proc shows them. */
import { readdirSync, readFileSync } from "node:fs";

/** Empty if the process has gone. */
function read(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8");
  } catch {
    return "";
  }
}

/** The fields after the program's name. */
const statOf = (pid: number): string[] =>
  read(pid, "stat")
    .replace(/^.*\) /s, "")
    .split(" ");

/** False for a zombie. */
export const isAlive = (pid: number): boolean => /^[^ZX]/.test(statOf(pid)[0] ?? "");
export const startTicksOf = (pid: number): number => Number(statOf(pid)[19]);

/** Those that have the data folder in their environment or command line. */
export function processesUsing(data: string): number[] {
  const uses = (pid: number): boolean =>
    read(pid, "environ").split("\0").includes(`REDOUBT_DATA=${data}`) || read(pid, "cmdline").includes(`${data}/`);
  const pids = readdirSync("/proc").map(Number);
  return pids.filter((pid) => pid > 0 && pid !== process.pid && isAlive(pid) && uses(pid));
}

/** Ignores those that have exited. */
export function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids)
    try {
      process.kill(pid, signal);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
    }
}
