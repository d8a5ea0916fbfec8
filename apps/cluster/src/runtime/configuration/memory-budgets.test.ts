import { expect, test } from "vitest";
import type { StoreMemory } from "../../adapters/store/disk-store.ts";
import { HEAP_GROWTH } from "../../engine-flags.ts";
import { executionShares, masterShares, replicaShares } from "./memory-budgets.ts";

const BUDGET = 100 * 2 ** 20;

test("the shares fit their budget when the heap has grown as far as V8 lets it", () => {
  const grown = (liveBytes: number) => liveBytes * HEAP_GROWTH;
  const ofStore = ({ commitBytes, bufferBytes }: StoreMemory) => 2 * (grown(commitBytes) + bufferBytes);
  const [replica, master, execution] = [replicaShares(BUDGET), masterShares(BUDGET), executionShares(BUDGET)];
  const peaks = [
    grown(1.5 * replica.caches.headBytesMax) + replica.caches.filterBytes + ofStore(replica.store),
    grown(master.cacheBytes) + ofStore(master.store),
    grown(execution.cacheBytes + execution.parsedBytes),
  ];
  for (const peak of peaks) expect(Math.floor(peak)).toBeLessThanOrEqual(BUDGET);
});
