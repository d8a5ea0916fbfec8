/**
 * Reads the kernel's figures for a server: CPU time and run-queue wait of its process and descendants, and the host's
 * CPU contention. They are read only on a query about a late server.
 *
 * Kernels differ in what they report. Without scheduler statistics, a process counts as stopped only if its state shows
 * it. Without pressure statistics, the host counts as overloaded while the load average exceeds the number of CPUs.
 */
import { readdirSync, readFileSync } from "node:fs";
import { availableParallelism, loadavg } from "node:os";
import type { ProcessorReading } from "@redoubt/shared";
import { tryOr } from "../try-or.ts";
import { processFamily } from "./process-family.ts";

/** The unit of times in /proc (USER_HZ), which is the same in every Linux build. */
const TICKS_PER_SECOND = 100;

const PAGE_BYTES = 4_096;

/** Pseudo-files of the kernel; another folder in tests. */
const PROC = "/proc";

/**
 * For how long a thread of this process has been ready to run and had no processor.
 * @param folder its folder in /proc, as `/proc/thread-self` names it
 */
export function threadWaitedMs(folder: string | undefined): number | undefined {
  if (folder === undefined) return undefined;
  try {
    const [, waited] = readFileSync(`${PROC}/${folder}/schedstat`, "latin1").split(" ");
    return Number(waited) / 1e6;
  } catch {
    return undefined;
  }
}

export class ProcessorReader {
  readonly #proc: string;
  #crowdedMs = 0;
  #lastAtMs: number | undefined;

  constructor(proc = PROC) {
    this.#proc = proc;
  }

  /** Undefined if the process has exited or the system does not report these figures. */
  read(pid: number): ProcessorReading | undefined {
    const atMs = Number(process.hrtime.bigint() / 1_000n) / 1_000;
    const crowdedMs = this.#crowded(atMs);
    let usedMs = 0;
    let waitedMs = 0;
    let pulse: number | undefined;
    for (const each of processFamily(pid, this.#proc)) {
      const stat = this.#stat(each);
      if (each === pid) {
        if (!stat) return undefined;
        const own = this.#schedule(`${each}/schedstat`);
        // The kernel does not account a thread's wait for a CPU or a disk until that wait is over.
        if (stat.state === "R" || stat.state === "D") pulse = atMs;
        else pulse = own ? own.ranMs + own.waitedMs : /[Tt]/.test(stat.state) ? 0 : atMs;
      }
      usedMs += stat?.usedMs ?? 0;
      for (const thread of this.#list(`${each}/task`))
        waitedMs += this.#schedule(`${each}/task/${thread}/schedstat`)?.waitedMs ?? 0;
    }
    return pulse === undefined ? undefined : { atMs, usedMs, waitedMs, pulse, crowdedMs };
  }

  /**
   * The resource usage of a server and its descendants, except Postgres, which outlives it. Only anonymous memory
   * counts, because a store maps its files. Undefined if the process has exited or the system does not report usage.
   */
  useOf(pid: number): { readonly atMs: number; readonly usedMs: number; readonly memoryBytes: number } | undefined {
    const atMs = performance.now();
    let [usedMs, memoryBytes] = [0, 0];
    for (const each of processFamily(pid, this.#proc)) {
      const stat = this.#stat(each);
      if (each === pid && !stat) return undefined;
      if (!stat || stat.name === "postgres") continue;
      const [, resident = 0, shared = 0] = (this.#text(`${each}/statm`) ?? "").split(" ").map(Number);
      usedMs += stat.usedMs;
      memoryBytes += (resident - shared) * PAGE_BYTES;
    }
    return { atMs, usedMs, memoryBytes };
  }

  /** Includes the CPU time of exited children, so that a worker's time is not lost when it exits. */
  #stat(pid: number): { readonly usedMs: number; readonly state: string; readonly name: string } | undefined {
    const text = this.#text(`${pid}/stat`);
    if (text === undefined) return undefined;
    const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
    const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
    const name = text.slice(text.indexOf("(") + 1, text.lastIndexOf(")"));
    return { usedMs: (ticks * 1_000) / TICKS_PER_SECOND, state: fields[0] ?? "", name };
  }

  #schedule(path: string): { readonly ranMs: number; readonly waitedMs: number } | undefined {
    const [ran = 0, waited = 0] = (this.#text(path) ?? "").split(" ").map(Number);
    return ran > 0 ? { ranMs: ran / 1e6, waitedMs: waited / 1e6 } : undefined;
  }

  #crowded(atMs: number): number {
    const total = /^some .*total=(\d+)/m.exec(this.#text("pressure/cpu") ?? "")?.[1];
    if (total !== undefined) return Number(total) / 1_000;
    const isContended = (loadavg()[0] ?? 0) > availableParallelism();
    if (isContended) this.#crowdedMs += atMs - (this.#lastAtMs ?? atMs);
    this.#lastAtMs = atMs;
    return this.#crowdedMs;
  }

  #list(path: string): string[] {
    return tryOr(() => readdirSync(`${this.#proc}/${path}`), []);
  }

  #text(path: string): string | undefined {
    return tryOr(() => readFileSync(`${this.#proc}/${path}`, "latin1"), undefined);
  }
}
