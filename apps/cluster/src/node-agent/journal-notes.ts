/** Reads the small JSON files in a journal's folder. The server can put anything there, such as a link or a pipe. */
import { closeSync, constants, existsSync, fstatSync, openSync, readSync } from "node:fs";
import type { ServerReport } from "@redoubt/shared";
import { z } from "zod";
import { tryOr } from "../adapters/try-or.ts";

const NOTE_BYTES_MAX = 1_024;

export function readNote<Note>(file: string, schema: z.ZodType<Note>): Note | undefined {
  if (!existsSync(file)) return undefined;
  return tryOr(() => {
    const descriptor = openSync(file, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    try {
      const stat = fstatSync(descriptor);
      if (!stat.isFile() || stat.size > NOTE_BYTES_MAX) return undefined;
      const bytes = Buffer.alloc(stat.size);
      return schema.parse(JSON.parse(bytes.toString("utf8", 0, readSync(descriptor, bytes))));
    } finally {
      closeSync(descriptor);
    }
  }, undefined);
}

const replaySchema = z.object({ incarnation: z.string(), doneBytes: z.int().min(0), totalBytes: z.int().min(0) });

/** Adds the progress in this file, unless an earlier process has left it behind. */
export function withReplay(report: ServerReport, file: string): ServerReport {
  const note = report.pid === null ? undefined : readNote(file, replaySchema);
  if (note?.incarnation !== report.incarnation) return report;
  return { ...report, replay: { doneBytes: note.doneBytes, totalBytes: note.totalBytes } };
}
