/** The thread that plans an erasure or carries it out. `runErasureJob` does the computing; this file handles the disk. */
import { once } from "node:events";
import { type MessagePort, parentPort, workerData } from "node:worker_threads";
import { type ErasureJob, type ErasureResult, type ErasureStep, runErasureJob, type Stretch } from "@redoubt/protocol";
import { type JournalExtent, realDisk, SnapshotFolder, StretchReader } from "../../adapters/journal/index.ts";
import type { Replacements } from "../../adapters/journal/rewrite.ts";
import { createHasher } from "../../runtime/hasher.ts";
import { recordCodec } from "../../runtime/record-codec.ts";
import { SpareCpu } from "../../runtime/spare-cpu.ts";
import { toStretch } from "../scrub/stretches.ts";

export interface ErasureThreadOrder {
  readonly job: ErasureJob;
  readonly extent: JournalExtent;
}

/** `replace` is answered once it is durable. The result comes last. */
export type ErasureThreadMessage =
  | { readonly kind: "reached"; readonly record: number }
  | { readonly kind: "replace"; readonly records: Replacements }
  | ErasureResult;

const port = parentPort as MessagePort;
const report = (message: ErasureThreadMessage): void => port.postMessage(message);

async function run({ job, extent }: ErasureThreadOrder): Promise<ErasureResult> {
  const journal = new StretchReader(realDisk, extent);
  const folder = new SnapshotFolder(extent.directory);
  const perform = async (step: ErasureStep): Promise<Stretch | Uint8Array | undefined> => {
    if (step.kind === "read") return folder.read(step.file, step.offset, step.length);
    if (step.kind === "records") {
      report({ kind: "reached", record: step.from });
      return toStretch(await journal.read(step.from));
    }
    if (step.kind === "write") await folder.write(step.file, step.offset, step.bytes);
    else {
      // Copies, because a view would carry its whole buffer to the other thread.
      const encode = (record: unknown): Uint8Array => new Uint8Array(recordCodec.encode(record));
      report({
        kind: "replace",
        records: new Map([...step.records].map(([at, record]) => [at, record && encode(record)])),
      });
      await once(port, "message");
    }
    return undefined;
  };
  const steps = runErasureJob(createHasher(), job, extent.segments[0]?.header.firstRecord ?? 0);
  const spare = new SpareCpu();
  let next = steps.next(undefined);
  while (!next.done) {
    await spare.rest();
    next = steps.next(await perform(next.value));
  }
  return next.value;
}

void run(workerData as ErasureThreadOrder).then(report);
