import { expect, onTestFinished, test, vi } from "vitest";
import { YIELD_MS, YieldingServers } from "./yield-cpu.ts";

test("a server gets its priority back when the manager stops asking, even if the kernel refuses at first", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const kernel = { nice: 0, isBusy: false };
  const servers = new YieldingServers(
    (server) => (server === "state-replica-4" ? 7 : undefined),
    (_pid, nice) => !kernel.isBusy && Boolean(Object.assign(kernel, { nice })),
  );
  servers.lower("state-replica-9");
  expect(kernel.nice).toBe(0);
  for (let round = 0; round < 3; round++) {
    servers.lower("state-replica-4");
    vi.advanceTimersByTime(YIELD_MS - 1);
    expect(kernel.nice).toBe(10);
  }
  kernel.isBusy = true;
  vi.advanceTimersByTime(1_000);
  kernel.isBusy = false;
  vi.advanceTimersByTime(1_000);
  expect([kernel.nice, vi.getTimerCount()]).toEqual([0, 0]);
});
