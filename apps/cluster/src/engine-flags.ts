/**
 * V8 and allocator settings for the cluster's processes (ADR 0028). The defaults suit one program with a machine to
 * itself; here about thirty mostly idle processes share it.
 */
import type { Component } from "@redoubt/shared";

type Program = Component | "console";

/** Node.js does not start with a flag that its V8 does not know: later ones run as they come. */
const NEWEST_TRIED = 24;

/** Threads that help to collect garbage only wait for each other where there are more processes than cores. */
const OF_ALL = ["--single-threaded-gc", "--v8-pool-size=1"];
/** A pause of some seconds is no reason to throw compiled code and room away: `tidy.ts` gives memory back, later. */
const KEEPING = ["--no-memory-reducer", "--no-flush-bytecode", "--heap-growing-percent=150"];
/** What a request leaves outlives one collection and seldom many: made in the old space, it would keep its parts alive beyond its end. */
const ON_THE_WAY = [...KEEPING, "--no-allocation-site-pretenuring"];
const BESIDE_THE_WAY = ["--max-semi-space-size=1", "--heap-growing-percent=30"];
/** Prisma's compiler runs once for each kind of query: to optimize it takes more than it saves. */
const WITH_DATABASE = ["--no-wasm-tier-up", "--no-wasm-dynamic-tiering"];

const FLAGS: Readonly<Record<Program, readonly string[]>> = {
  "traffic-regulator": ON_THE_WAY,
  "execution-server": ON_THE_WAY,
  "acceptance-test-server": ON_THE_WAY,
  "state-replica": ON_THE_WAY,
  "state-master": [...ON_THE_WAY, ...WITH_DATABASE],
  "configuration-manager": [...BESIDE_THE_WAY, ...WITH_DATABASE],
  "node-agent": [...BESIDE_THE_WAY, "--no-opt"],
  console: [...BESIDE_THE_WAY, ...WITH_DATABASE],
};

/** For `node`, before the script. Kept code fits only under the flags that it was made with. */
export const engineFlags = (program: Program): readonly string[] =>
  Number.parseInt(process.versions.node, 10) > NEWEST_TRIED ? [] : [...OF_ALL, ...FLAGS[program]];

/** glibc's: large buffers go back to the system when they are freed, also after the first of them was. */
export const ALLOCATOR_ENVIRONMENT = { MALLOC_MMAP_THRESHOLD_: "262144", MALLOC_TRIM_THRESHOLD_: "1048576" } as const;
