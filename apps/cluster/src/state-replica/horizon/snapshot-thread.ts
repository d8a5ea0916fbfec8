/** The thread that writes one snapshot. `buildSnapshot` does the computing; this file handles the disk. */
import { fileOfSnapshot } from "@redoubt/shared";
import { parentPort, workerData } from "node:worker_threads";
import { type BuildPlan, type BuildResult, buildSnapshot } from "@redoubt/protocol";
import { type JournalExtent, realDisk, SnapshotFolder, StretchReader } from "../../adapters/journal/index.ts";
import { DiskStore } from "../../adapters/store/disk-store.ts";
import { createHasher } from "../../runtime/hasher.ts";
import { SpareCpu } from "../../runtime/spare-cpu.ts";
import { toStretch } from "../scrub/stretches.ts";

const SCRATCH_MEMORY = { commitBytes: 6 * 1024 * 1024, bufferBytes: 6 * 1024 * 1024 };
const FILTER_BYTES = 8 * 1024 * 1024;

export interface BuildOrder {
  readonly plan: BuildPlan;
  readonly extent: JournalExtent;
  /** A folder for this thread alone. Its owner removes it afterwards. */
  readonly scratch: string;
}

/** The result comes last. */
export type BuildMessage =
  | { readonly kind: "recordsRead"; readonly first: number; readonly next: number }
  | { readonly kind: "snapshotRead"; readonly bytes: number }
  | BuildResult;

const report = (message: BuildMessage): void => parentPort?.postMessage(message);

async function build({ plan, extent }: BuildOrder, rows: DiskStore): Promise<BuildResult> {
  const journal = new StretchReader(realDisk, extent);
  const folder = new SnapshotFolder(extent.directory);
  const building = buildSnapshot(createHasher(), plan, { rows, filterBytes: FILTER_BYTES });
  const spare = new SpareCpu();
  let next = building.next(undefined);
  while (!next.done) {
    await spare.rest();
    if (rows.load >= 1) await rows.commit();
    const step = next.value;
    if (step.kind === "records") {
      const stretch = toStretch(await journal.read(step.from));
      next = building.next(stretch);
      report({ kind: "recordsRead", first: stretch.first, next: Math.min(stretch.next, plan.through) });
    } else if (step.kind === "read") {
      next = building.next(await folder.read(fileOfSnapshot(plan.snapshot ?? { slot: 0 }), step.offset, step.length));
      report({ kind: "snapshotRead", bytes: step.length });
    } else {
      await folder.write(plan.slot, step.offset, step.bytes);
      next = building.next(undefined);
    }
  }
  if (next.value.kind === "built") await folder.sync(plan.slot);
  return next.value;
}

async function run(order: BuildOrder): Promise<BuildResult> {
  const rows = await DiskStore.open({ directory: order.scratch, memory: SCRATCH_MEMORY });
  try {
    await rows.clear();
    return await build(order, rows);
  } finally {
    await rows.close();
  }
}

void run(workerData as BuildOrder).then(report);
