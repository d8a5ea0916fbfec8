/** The thread that writes one snapshot. `buildSnapshot` does the computing; this file handles the disk. */
import { parentPort, workerData } from "node:worker_threads";
import { type BuildPlan, type BuildResult, buildSnapshot } from "@redoubt/protocol";
import { type JournalExtent, realDisk, SnapshotFolder, StretchReader } from "../../adapters/journal/index.ts";
import { createHasher } from "../../runtime/hasher.ts";
import { toStretch } from "../scrub/stretches.ts";

export interface BuildOrder {
  readonly plan: BuildPlan;
  readonly extent: JournalExtent;
}

async function build({ plan, extent }: BuildOrder): Promise<BuildResult> {
  const journal = new StretchReader(realDisk, extent);
  const folder = new SnapshotFolder(extent.directory);
  const building = buildSnapshot(createHasher(), plan);
  let next = building.next(undefined);
  while (!next.done) {
    const step = next.value;
    if (step.kind === "records") next = building.next(toStretch(await journal.read(step.from)));
    else if (step.kind === "read")
      next = building.next(await folder.read(plan.snapshot?.slot ?? 0, step.offset, step.length));
    else {
      await folder.write(plan.slot, step.offset, step.bytes);
      next = building.next(undefined);
    }
  }
  if (next.value.kind === "built") await folder.sync(plan.slot);
  return next.value;
}

void build(workerData as BuildOrder).then((result) => parentPort?.postMessage(result));
