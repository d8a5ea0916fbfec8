import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { IndexUpkeep } from "./index-upkeep.ts";

vi.mock("node:timers/promises", () => ({ setTimeout: async (ms: number) => void vi.advanceTimersByTime(ms) }));
beforeEach(() => void vi.useFakeTimers({ toFake: ["performance"] }));
afterEach(() => void vi.useRealTimers());

interface Scan {
  /** What the replica receives during each step. */
  readonly receives: (step: number) => string | undefined;
  readonly built?: readonly string[];
  readonly stepMs?: number;
}

/** The rests between the five steps of a scan. As in the core, each step asks for the next keys before it ends. */
async function restsOf({ receives, built = ["active"], stepMs = 400 }: Scan): Promise<number[]> {
  const starts: number[] = [];
  const { promise: ended, resolve } = Promise.withResolvers<void>();
  const list = () => void upkeep.list({ kind: "listKeys", token: starts.length, prefix: "", after: "" });
  const input = () => {
    const kind = receives(starts.push(performance.now()));
    if (kind) upkeep.received({ kind });
    if (starts.length < 5) list();
    else resolve();
    vi.advanceTimersByTime(stepMs);
  };
  const upkeep = new IndexUpkeep({
    applications: { ready: ["active", "new"] },
    core: { hasIndexesOf: (version: string) => built.includes(version), localIndexes: { building: 1, damaged: 0 } },
    store: { keysAfter: async () => ["key"] },
    driver: () => ({ input, untilStoreHasRoom: async () => undefined }),
  } as never);
  list();
  await ended;
  return starts.slice(1).map((start, at) => start - (starts[at] as number) - stepMs);
}

test.each(["fetch", "change", "readRound", "pinRead"])("a scan takes a quarter of the time beside %s", async (kind) => {
  expect(await restsOf({ receives: () => kind })).toEqual([1_200, 1_200, 1_200, 1_200]);
});

test("a scan does not rest for messages that serve no request", async () => {
  expect(await restsOf({ receives: () => "auditIndex" })).toEqual([0, 0, 0, 0]);
});

test("the rests end three seconds after the last request", async () => {
  expect(await restsOf({ receives: (step) => (step === 1 ? "change" : undefined) })).toEqual([1_200, 1_200, 0, 0]);
});

test("a replica that has the indexes of no version does not rest", async () => {
  expect(await restsOf({ receives: () => "change", built: [] })).toEqual([0, 0, 0, 0]);
});

test("a slow step is followed by at most two seconds", async () => {
  expect(await restsOf({ receives: () => "change", stepMs: 2_500 })).toEqual([2_000, 2_000, 2_000, 2_000]);
});
