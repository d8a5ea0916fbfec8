import type { StateReplica } from "@redoubt/protocol";
import { expect, onTestFinished, test, vi } from "vitest";
import { watchTransfer } from "./transfer-log.ts";

test("a rebuilt replica is not logged as caught up while it copies the changes of a former membership", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const core: { transfer: StateReplica["transfer"] } = {
    transfer: { state: "member", changes: 0, bytes: 0, queuedSlots: 40, gatheredInMs: 5 },
  };
  const info = vi.fn();
  const stop = watchTransfer(core, { info });
  vi.advanceTimersByTime(20_000);
  for (let changes = 1; changes <= 20; changes++) {
    core.transfer = { ...core.transfer, changes, queuedSlots: 0 };
    vi.advanceTimersByTime(1_000);
  }
  expect(info).not.toHaveBeenCalled();
  core.transfer = { ...core.transfer, gatheredInMs: 40_000 };
  vi.advanceTimersByTime(20_000);
  stop();
  expect(info.mock.calls).toEqual([[{ changes: 20, bytes: 0, ms: 40_000 }, expect.stringContaining("caught up")]]);
});
