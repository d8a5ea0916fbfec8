/** A server has no links while it replays its journal, so it leaves its progress in a file that its agent reports. */
import { rmSync } from "node:fs";
import { replaceFile } from "../adapters/disk/replace-file.ts";
import { tryOr } from "../adapters/try-or.ts";
import type { ServerProcess } from "../runtime/server-process.ts";

const PERIOD_MS = 1_000;

/** For the driver's `onReplayed`. A short replay writes nothing, and a failed write does not stop it. */
export function reportReplay({ layout, environment }: Pick<ServerProcess, "layout" | "environment">) {
  const { node, server, incarnation } = environment;
  const file = layout.replayProgress(node, server);
  let totalBytes = 0;
  let writtenAtMs = performance.now();
  return (leftBytes: number): void => {
    totalBytes = Math.max(totalBytes, leftBytes);
    if (leftBytes <= 0) tryOr(() => rmSync(file, { force: true }), undefined);
    else if (performance.now() - writtenAtMs >= PERIOD_MS) {
      writtenAtMs = performance.now();
      const text = JSON.stringify({ incarnation, doneBytes: totalBytes - leftBytes, totalBytes });
      tryOr(() => replaceFile(file, text, { mode: 0o600, flush: false }), undefined);
    }
  };
}
