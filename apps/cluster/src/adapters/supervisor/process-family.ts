/** A process and all its descendants, such as a server and its workers, across process groups and sessions. */
import { readdirSync, readFileSync } from "node:fs";
import { tryOr } from "../try-or.ts";

const PROCESSES_MAX = 256;

/**
 * The process first, then its descendants. One that has none, or is gone, is alone.
 * @param proc pseudo-files of the kernel; another folder in tests
 */
export function processFamily(pid: number, proc = "/proc"): number[] {
  const family = [pid];
  for (const each of family) {
    if (family.length >= PROCESSES_MAX) break;
    for (const thread of threadsOf(each, proc))
      for (const child of childrenOf(`${proc}/${each}/task/${thread}/children`)) family.push(child);
  }
  return family;
}

export function threadsOf(pid: number, proc = "/proc"): string[] {
  return tryOr(() => readdirSync(`${proc}/${pid}/task`), []);
}

function childrenOf(file: string): number[] {
  return tryOr(() => readFileSync(file, "latin1").split(/\s+/).filter(Boolean).map(Number), []);
}

/** The pid here of a descendant that `ancestor` knows as `pid` in a PID namespace of its own. */
export function hostPid(ancestor: number, pid: number): number | undefined {
  const depth = pidsOf(ancestor).length - 1;
  return processFamily(ancestor).find((each) => pidsOf(each)[depth] === pid);
}

/** One for each PID namespace that the process is in, outermost first. */
function pidsOf(pid: number): number[] {
  try {
    const [, pids] = /^NSpid:\s+(.*)$/m.exec(readFileSync(`/proc/${pid}/status`, "latin1")) ?? [];
    return pids?.split(/\s+/).map(Number) ?? [];
  } catch {
    return [];
  }
}
