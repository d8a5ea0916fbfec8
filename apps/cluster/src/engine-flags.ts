/**
 * V8 and allocator settings for the cluster's processes (ADR 0028). The defaults suit one program with a machine to
 * itself; here about thirty mostly idle processes share it.
 */
import type { Component } from "@redoubt/shared";

type Program = Component | "console";

/** Node.js refuses to start with an unknown V8 flag, so versions newer than this run with their defaults. */
const NEWEST_TRIED = 26;

/**
 * Parallel GC threads only contend with each other when there are more processes than cores. Marking must still have a thread,
 * so `--single-threaded-gc` will not do. Without one it takes seconds, in which V8 frees nothing and the young generation grows
 * to many times its limit.
 */
const OF_ALL = [
  "--v8-pool-size=1",
  "--no-parallel-scavenge",
  "--no-parallel-compaction",
  "--no-parallel-pointer-update",
  "--no-concurrent-sweeping",
  "--no-concurrent-array-buffer-sweeping",
];
/** A busy server's heap grows to this multiple of its live objects before it is collected. Less costs CPU time. */
export const HEAP_GROWTH = 2.25;
/** Keeps compiled code and heap space through short idle periods; `tidy.ts` frees memory later. */
const KEEPING = ["--no-memory-reducer", "--no-flush-bytecode", `--heap-growing-percent=${100 * (HEAP_GROWTH - 1)}`];
/**
 * A request's objects survive one collection but seldom many. Pretenured, they would keep their children alive after
 * the request has finished.
 */
const REQUEST_PATH_FLAGS = [...KEEPING, "--no-allocation-site-pretenuring"];
/** Little of what a master or a worker allocates outlives a step, so a larger young generation would save it no copying. */
const SMALL_YOUNG = "--max-semi-space-size=4";
const BACKGROUND_FLAGS = ["--max-semi-space-size=1", "--heap-growing-percent=30"];
/** With less room, collections take a third of an export. The heap grows only under load, and `tidy.ts` shrinks it. */
const MANAGER_FLAGS = ["--max-semi-space-size=8", "--heap-growing-percent=100"];
/** Prisma's compiler runs once per kind of query, so optimizing it costs more than it saves. */
const WITH_DATABASE = ["--no-wasm-tier-up", "--no-wasm-dynamic-tiering"];

const FLAGS: Readonly<Record<Program, readonly string[]>> = {
  "traffic-regulator": REQUEST_PATH_FLAGS,
  "execution-server": REQUEST_PATH_FLAGS,
  "acceptance-test-server": REQUEST_PATH_FLAGS,
  "state-replica": REQUEST_PATH_FLAGS,
  "state-master": [...REQUEST_PATH_FLAGS, SMALL_YOUNG, ...WITH_DATABASE],
  "configuration-manager": [...MANAGER_FLAGS, ...WITH_DATABASE],
  "node-agent": [...BACKGROUND_FLAGS, "--no-opt"],
  console: [...BACKGROUND_FLAGS, ...WITH_DATABASE],
};

const isTried = (): boolean => Number.parseInt(process.versions.node, 10) <= NEWEST_TRIED;

/** With this young generation, a worker starts without a collection. `watch/heap-flag.ts` clears these flags. */
export const workerHeapFlags = (megabytes: number): readonly string[] => [
  `--max-old-space-size=${megabytes}`,
  ...(isTried() ? ["--min-semi-space-size=4", SMALL_YOUNG] : []),
];

/** Flags for `node`, before the script. A code cache is valid only with the flags that it was created with. */
export const engineFlags = (program: Program): readonly string[] => (isTried() ? [...OF_ALL, ...FLAGS[program]] : []);

/**
 * Makes glibc always return large freed buffers to the system, instead of raising its threshold after the first. The threshold is
 * just above the 64 KiB that each read of a socket allocates. With an arena for each thread, every thread that has written to a
 * store would keep the memory of a whole write buffer.
 */
export const ALLOCATOR_ENVIRONMENT = {
  MALLOC_MMAP_THRESHOLD_: "81920",
  MALLOC_TRIM_THRESHOLD_: "1048576",
  MALLOC_ARENA_MAX: "1",
} as const;
