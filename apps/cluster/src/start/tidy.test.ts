import { afterEach, expect, test, vi } from "vitest";
import { collectGarbage } from "../adapters/collect-garbage.ts";
import { collectWhenIdle } from "./tidy.ts";

afterEach(() => void vi.useRealTimers());

test("garbage is collected in a process that was started without a flag for it", async () => {
  const garbage = new WeakRef(Array.from({ length: 100_000 }, (_, index) => ({ index })));
  // A weak reference keeps its target alive until the end of the current turn.
  await new Promise((resolve) => setImmediate(resolve));
  await collectGarbage();
  expect(garbage.deref()).toBeUndefined();
});

test("memory is freed soon after startup, and later only after growth and 30 idle seconds, with spare CPU time", async () => {
  vi.useFakeTimers({ now: 0 });
  const now = { share: 0.9, bytes: 100e6, hasSpareCpu: false };
  const collect = vi.fn(async () => {
    now.bytes = 50e6;
  });
  const watchMachine = () => () => now.hasSpareCpu;
  const end = collectWhenIdle({ busyShare: () => now.share, allocatedBytes: () => now.bytes, watchMachine, collect });
  const after = async (ms: number, change = {}) => {
    Object.assign(now, change);
    await vi.advanceTimersByTimeAsync(ms);
    return collect.mock.calls.length;
  };
  expect(await after(10_000)).toBe(0);
  expect(await after(2_000, { share: 0 })).toBe(1);
  expect(await after(120_000)).toBe(1);
  expect(await after(120_000, { share: 0.5, bytes: 200e6, hasSpareCpu: true })).toBe(1);
  expect(await after(28_000, { share: 0 })).toBe(1);
  expect(await after(2_000)).toBe(2);
  expect(await after(120_000, { bytes: 200e6, hasSpareCpu: false })).toBe(2);
  expect(await after(30_000, { hasSpareCpu: true })).toBe(3);
  end();
});
