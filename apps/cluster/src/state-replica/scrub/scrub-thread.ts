/**
 * The thread that reads a replica's journal during one scrub sweep. `SweepReader` does the checking; this file handles
 * the disk, the clock and CPU load.
 */
import { cpus, setPriority } from "node:os";
import { setTimeout as rest } from "node:timers/promises";
import { parentPort } from "node:worker_threads";
import { type StateReplicaDurable, type Stretch, type SweepNews, type SweepPlan, SweepReader } from "@redoubt/protocol";
import { type JournalStretch, realDisk, StretchReader } from "../../adapters/journal/index.ts";
import { createHasher } from "../../runtime/hasher.ts";
import { recordCodec } from "../../runtime/record-codec.ts";
import { idleShare, sweepRate } from "./pace.ts";
import type { ThreadOrder } from "./scrub-reader.ts";

const LEAST_PRIORITY = 19;
/** The thread reports to the core at least this often. */
const REST_MS_MAX = 60_000;

const port = parentPort;
if (!port) throw new Error("this file must run as a worker thread");
const tell = (news: SweepNews): void => port.postMessage(news);

let reader: SweepReader | undefined;
let journal: StretchReader | undefined;
let plan: SweepPlan;
let processors = cpus();
/** The earliest time of the next read. */
let readAt = 0;

/** Gives this thread, not its process, the lowest priority in a background sweep. Only Linux supports this. */
function standBack({ withinMs }: SweepPlan): void {
  if (withinMs === undefined || process.platform !== "linux") return;
  try {
    setPriority(0, LEAST_PRIORITY);
  } catch {
    // Without the lower priority, only the rate limit applies.
  }
}

async function read(from: number, source: StretchReader): Promise<Stretch> {
  for (let left = readAt - performance.now(); left > 0; left = readAt - performance.now()) {
    await rest(Math.min(left, REST_MS_MAX));
    if (left > REST_MS_MAX) tell({ kind: "resting" });
  }
  const startedAt = performance.now();
  const stretch = await source.read(from);
  const now = cpus();
  readAt = startedAt + (stretch.bytes * 1000) / sweepRate(plan, source.bytes, idleShare(processors, now));
  processors = now;
  return toStretch(stretch);
}

function toStretch({ first, next, bytes, payloads }: JournalStretch): Stretch {
  const damaged: number[] = [];
  for (let index = 0; index < payloads.length; index++) if (!payloads[index]) damaged.push(first + index);
  const recordAt = (number: number): StateReplicaDurable | undefined => {
    const payload = payloads[number - first];
    return payload && (recordCodec.decode(payload) as StateReplicaDurable);
  };
  return { first, next, bytes, damaged, recordAt };
}

port.on("message", async ({ order, extent }: ThreadOrder) => {
  if (extent) journal = new StretchReader(realDisk, extent);
  if (order.kind === "begin") {
    plan = order.plan;
    standBack(plan);
    reader = new SweepReader(createHasher(), plan);
  }
  if (!reader || !journal) throw new Error(`"${order.kind}" before "begin"`);
  let step = reader.order(order);
  while (step.kind === "wants") step = reader.take(await read(step.from, journal));
  tell(step.news);
});
