/** A process's CPU time as counted by the kernel, which the process cannot falsify. */
import { readFileSync } from "node:fs";

/** The unit of times in /proc (USER_HZ), which is the same in every Linux build. */
const TICKS_PER_SECOND = 100;

/** CPU time of a process and all its threads, in milliseconds; undefined if it has exited or cannot be read. */
export function processCpuMs(pid: number | undefined): number | undefined {
  if (pid === undefined) return undefined;
  try {
    const text = readFileSync(`/proc/${pid}/stat`, "latin1");
    const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
    return ((Number(fields[11]) + Number(fields[12])) * 1_000) / TICKS_PER_SECOND;
  } catch {
    return undefined;
  }
}
