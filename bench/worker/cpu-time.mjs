/** CPU time as the kernel counts it, which includes the processes that a worker's sandbox starts. */
import { readFileSync } from "node:fs";

const WORKERS_PER_ROUND = 5;
const MS_PER_TICK = 10;

/** The CPU time of this process, and of all its descendants that have exited. */
export function cpuMs() {
  const fields = readFileSync("/proc/self/stat", "latin1").split(") ").at(-1)?.split(" ") ?? [];
  const [own = 0, exited = 0] = [11, 13].map((at) => MS_PER_TICK * (Number(fields[at]) + Number(fields[at + 1])));
  return { exited, all: own + exited };
}

/** The mean CPU time of one run, in milliseconds. @param {() => unknown} run */
export async function timeRound(run) {
  const before = cpuMs().all;
  for (let count = 0; count < WORKERS_PER_ROUND; count++) await run();
  return (cpuMs().all - before) / WORKERS_PER_ROUND;
}
