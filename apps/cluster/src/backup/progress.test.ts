import { expect, onTestFinished, test, vi } from "vitest";
import { withProgress } from "./progress.ts";

test("a long step reports every three seconds until the work ends", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const lines: string[] = [];
  await withProgress(
    (line) => lines.push(line),
    async (progress) => {
      progress.step("saving", 9_000_000);
      vi.advanceTimersByTime(3_000);
      progress.add(4_500_000);
      vi.advanceTimersByTime(3_000);
      progress.continueWith("saving files", 3_000_000);
      vi.advanceTimersByTime(3_000);
    },
  );
  vi.advanceTimersByTime(9_000);
  expect(lines).toEqual([
    "saving",
    "saving: 3 s",
    "saving: 4.5 of 9.0 MB, 6 s, about 6 s left",
    "saving files",
    "saving files: 4.5 of 7.5 MB, 9 s, about 5 s left",
  ]);
});
