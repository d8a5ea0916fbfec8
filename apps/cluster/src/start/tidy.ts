/**
 * Frees memory left over from startup or a burst of work. V8 collects garbage only on allocation, and an idle server
 * allocates nothing. A collection slows the next requests, so after work it waits for a long idle period.
 * It also waits for spare CPU time: a large heap takes about a second, and on a busy machine so much longer that the
 * server would count as down.
 */
import { busyShareSinceLast } from "../runtime/busy-share.ts";
import { collectGarbage } from "../adapters/collect-garbage.ts";
import { inStep } from "../runtime/in-step.ts";
import { watchSpareCpu } from "../runtime/spare-cpu.ts";

const POLL_MS = 2_000;
/** The process counts as idle below this fraction of busy time. */
const BUSY_SHARE = 0.03;
const IDLE_POLLS = 15;
/** Smaller growth is not worth a collection. */
const GROWN_BYTES = 4 * 1024 * 1024;

export interface TidyParts {
  /** The busy fraction since the last call. */
  readonly busyShare: () => number;
  /** The memory that a collection can reduce. The resident size would include a store's mapped files. */
  readonly allocatedBytes: () => number;
  readonly watchMachine: typeof watchSpareCpu;
  readonly collect: () => Promise<void>;
}

const ofThisProcess = (): TidyParts => ({
  busyShare: busyShareSinceLast(),
  allocatedBytes: () => {
    const { heapTotal, external } = process.memoryUsage();
    return heapTotal + external;
  },
  watchMachine: watchSpareCpu,
  collect: collectGarbage,
});

/** Runs until the returned function is called. */
export function collectWhenIdle(parts: TidyParts = ofThisProcess()): () => void {
  const { busyShare, allocatedBytes, watchMachine, collect } = parts;
  let hasSpareCpu: (() => boolean) | undefined;
  let tidyBytes = 0;
  let idlePolls = 0;
  let polls = 0;
  return inStep(() => {
    idlePolls = busyShare() > BUSY_SHARE ? 0 : idlePolls + 1;
    const isStarting = ++polls <= IDLE_POLLS;
    if (idlePolls === IDLE_POLLS - 1) hasSpareCpu = watchMachine();
    if (idlePolls < (isStarting ? 1 : IDLE_POLLS)) return;
    idlePolls = 0;
    if (allocatedBytes() < tidyBytes + GROWN_BYTES || !(isStarting || hasSpareCpu?.())) return;
    void collect().then(() => {
      tidyBytes = allocatedBytes();
    });
  }, POLL_MS);
}
