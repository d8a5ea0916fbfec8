import { mkdirSync, readlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { useScratch } from "../testing/scratch.test-support.ts";
import { ProcessorReader, threadWaitedMs } from "./processor-reading.ts";

const proc = useScratch();

function write(path: string, text: string): void {
  const file = join(proc.path, path);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}

/** Ticks of 10 ms: the process's own, and those of its exited children. */
const stat = (pid: number, own: number, ended: number, state = "S"): string =>
  `${pid} (a name) with (parentheses) ${state} 1 1 1 0 -1 0 0 0 0 0 ${own} 0 ${ended} 0 20 0 1 0 100`;

test("a server's CPU time includes its threads and its running and exited workers", () => {
  write("7/stat", stat(7, 10, 5));
  write("7/schedstat", "100000000 2000000 9\n");
  write("7/task/7/schedstat", "100000000 2000000 9\n");
  write("7/task/8/schedstat", "1000000 3000000 9\n");
  write("7/task/7/children", "9 ");
  write("9/stat", stat(9, 20, 0));
  write("9/task/9/schedstat", "200000000 40000000 9\n");
  write("pressure/cpu", "some avg10=1.00 avg60=1.00 avg300=1.00 total=5000000\nfull avg10=0.00 total=0\n");
  const { atMs, ...reading } = new ProcessorReader(proc.path).read(7) ?? { atMs: 0 };
  expect(atMs).toBeGreaterThan(0);
  expect(reading).toEqual({ usedMs: 350, waitedMs: 45, pulse: 102, crowdedMs: 5_000 });
});

test("an exited process has no CPU time, and other kernel files may be missing", () => {
  const reader = new ProcessorReader(proc.path);
  expect(reader.read(7)).toBeUndefined();
  write("7/stat", stat(7, 10, 0));
  const running = reader.read(7);
  expect(running).toMatchObject({ usedMs: 100, waitedMs: 0 });
  expect(running?.pulse).toBe(running?.atMs);
  write("7/stat", stat(7, 10, 0, "T"));
  expect(reader.read(7)?.pulse).toBe(reader.read(7)?.pulse);
  write("7/schedstat", "100000000 2000000 9\n");
  expect(reader.read(7)?.pulse).toBe(102);
  // Runnable, but its wait is not accounted until it has run.
  write("7/stat", stat(7, 10, 0, "R"));
  expect(reader.read(7)?.pulse).not.toBe(reader.read(7)?.pulse);
});

test("the kernel reports this process's CPU time", () => {
  const reader = new ProcessorReader();
  const before = reader.read(process.pid);
  for (const end = process.cpuUsage().user + 60_000; process.cpuUsage().user < end;);
  const after = reader.read(process.pid);
  expect((after?.usedMs ?? 0) - (before?.usedMs ?? 0)).toBeGreaterThanOrEqual(40);
  // This may be another thread than the first one.
  expect(after?.pulse).toBeGreaterThan(0);
});

test("the kernel reports a thread's run-queue wait", () => {
  expect(threadWaitedMs(readlinkSync("/proc/thread-self"))).toBeGreaterThanOrEqual(0);
  expect(threadWaitedMs(`${process.pid}/task/0`)).toBeUndefined();
  expect(threadWaitedMs(undefined)).toBeUndefined();
});
