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
      for (let count = 0; count < 2; count++) {
        progress.add(3_000_000);
        vi.advanceTimersByTime(3_000);
      }
      progress.continueWith("saving files", 6_000_000);
      progress.add(3_000_000);
      vi.advanceTimersByTime(3_000);
    },
  );
  vi.advanceTimersByTime(9_000);
  expect(lines).toEqual([
    "saving",
    "saving: 3 s",
    "saving: 3.0 of 9.0 MB, 6 s",
    "saving: 6.0 of 9.0 MB, 9 s, about 3 s left",
    "saving files",
    "saving files: 9.0 of 12.0 MB, 12 s",
  ]);
});
