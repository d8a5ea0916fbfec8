import { writeFileSync } from "node:fs";
import type { ServerReport } from "@redoubt/shared";
import { expect, onTestFinished, test, vi } from "vitest";
import { openJournal } from "../adapters/journal/index.ts";
import { useScratch } from "../adapters/testing/scratch.test-support.ts";
import type { ServerEnvironment } from "../env.ts";
import { withReplay } from "../node-agent/journal-notes.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { Driver } from "../runtime/driver.ts";
import { recordCodec } from "../runtime/record-codec.ts";
import { reportReplay } from "./replay-progress.ts";

const scratch = useScratch();

test("the agent reports the replay of a snapshot and a journal, for that process only", async () => {
  const layout = dataLayout(scratch.path);
  const [directory, file] = [layout.journal("n", "s"), layout.replayProgress("n", "s")];
  const written = await openJournal({ directory });
  for (let record = 0; record < 20_000; record++) written.append(recordCodec.encode({ kind: "entry" }));
  await written.close();
  const journal = await openJournal({ directory });
  onTestFinished(() => journal.close());
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const replayOf = (incarnation: string) => withReplay({ pid: 1, incarnation } as ServerReport, file).replay;
  const seen: NonNullable<ServerReport["replay"]>[] = [];
  const step = () => {
    seen.push(...[replayOf("1") ?? []].flat());
    expect(replayOf("2")).toBeUndefined();
    vi.advanceTimersByTime(1_000);
    return [];
  };
  async function* inputs() {
    for (const size of [300, 700]) yield { kind: "basePart", bytes: new Uint8Array(size) };
  }
  const core = { step, wakeAt: undefined, checkpoint: () => undefined };
  const onReplayed = reportReplay({
    layout,
    environment: { node: "n", server: "s", incarnation: "1" } as ServerEnvironment,
  });
  const base = { from: 0, through: 0, bytes: 1_000, inputs };
  await new Driver({ core, journal, codec: recordCodec, send: vi.fn(), perform: vi.fn(), base, onReplayed }).start();
  const totalBytes = 1_000 + journal.bytesFrom(0);
  expect(seen.slice(0, 2)).toEqual([300, 1_000].map((doneBytes) => ({ doneBytes, totalBytes })));
  expect(seen.at(-1)?.doneBytes).toBeGreaterThan(totalBytes / 2);
  expect(replayOf("1")).toBeUndefined();
  // The manager would reject the agent's whole report.
  writeFileSync(file, JSON.stringify({ incarnation: "1", doneBytes: -1, totalBytes: "all" }));
  expect(replayOf("1")).toBeUndefined();
});
