/**
 * The thread that reads a replica's journal during one scrub sweep. `SweepReader` does the checking; this file handles
 * the disk, the clock and CPU load.
 */
import { cpus, setPriority } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import { parentPort } from "node:worker_threads";
import { type ByteRange, type Stretch, type SweepEvent, type SweepPlan, SweepReader } from "@redoubt/protocol";
import { realDisk, SnapshotFolder, StretchReader } from "../../adapters/journal/index.ts";
import { createHasher } from "../../runtime/hasher.ts";
import { idleShare } from "../../runtime/spare-cpu.ts";
import { sweepRate } from "./pace.ts";
import type { ThreadOrder } from "./scrub-reader.ts";
import { toStretch } from "./stretches.ts";

const LEAST_PRIORITY = 19;
/** The thread reports to the core at least this often. */
const REST_MS_MAX = 60_000;

const port = parentPort;
if (!port) throw new Error("this file must run as a worker thread");
let reportedAt = performance.now();
function report(news: SweepEvent): void {
  reportedAt = performance.now();
  port?.postMessage(news);
}

let reader: SweepReader | undefined;
let journal: StretchReader | undefined;
let snapshots: SnapshotFolder | undefined;
let plan: SweepPlan;
let processors = cpus();
/** The earliest time of the next read. */
let readAt = 0;

/** Gives this thread, not its process, the lowest priority in a background sweep. Only Linux supports this. */
function yieldCpu({ withinMs }: SweepPlan): void {
  if (withinMs === undefined || process.platform !== "linux") return;
  try {
    setPriority(0, LEAST_PRIORITY);
  } catch {
    // Without the lower priority, only the rate limit applies.
  }
}

/** Waits until the rate allows another read. */
async function paced<Content>(
  source: StretchReader,
  load: () => Promise<{ readonly content: Content; readonly bytes: number }>,
): Promise<Content> {
  for (let left = readAt - performance.now(); left > 0; left = readAt - performance.now()) {
    await pause(Math.min(left, REST_MS_MAX));
    if (left > REST_MS_MAX) report({ kind: "resting" });
  }
  const startedAt = performance.now();
  const { content, bytes } = await load();
  const now = cpus();
  readAt = startedAt + (bytes * 1000) / sweepRate(plan, source.bytes, idleShare(processors, now));
  processors = now;
  return content;
}

function read(from: number, source: StretchReader): Promise<Stretch> {
  return paced(source, async () => {
    const content = toStretch(await source.read(from));
    return { content, bytes: content.bytes };
  });
}

async function readBytes({ slot, offset, length }: ByteRange & { readonly slot: number }, source: StretchReader) {
  return paced(source, async () => {
    const bytes = await snapshots?.read(slot, offset, length);
    // The core hears nothing else while a large snapshot is read.
    if (performance.now() > reportedAt + REST_MS_MAX) report({ kind: "resting" });
    return { content: bytes, bytes: length };
  });
}

port.on("message", async ({ order, extent }: ThreadOrder) => {
  if (extent) {
    journal = new StretchReader(realDisk, extent);
    snapshots = new SnapshotFolder(extent.directory);
  }
  if (order.kind === "begin") {
    plan = order.plan;
    yieldCpu(plan);
    reader = new SweepReader(createHasher(), plan);
  }
  if (!reader || !journal) throw new Error(`"${order.kind}" before "begin"`);
  let step = reader.order(order);
  while (step.kind !== "told")
    step =
      step.kind === "wants"
        ? reader.take(await read(step.from, journal))
        : reader.takeBytes(await readBytes(step, journal));
  report(step.news);
});
