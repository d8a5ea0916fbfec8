/**
 * Sends rows in batches, one at a time. A batch's extent is saved before it is sent, and determines its idempotency key,
 * so a resumed import repeats the same request. A refused batch is halved until the refused rows are found.
 */
import { CommandFailure } from "../../../failure.ts";
import { RowProblem } from "./notation.ts";
import type { SourceRow } from "./source.ts";
import type { Row, Target } from "./target.ts";

/** Rows in one request of an import. @limit Sizes */
const BATCH_ROWS_MAX = 500;
const BATCH_BYTES = 128 * 1024;
/** Other requests wait behind a batch, so a slower one is halved. */
const BATCH_MS = 500;

export interface Progress {
  /** Rows that are imported or rejected. */
  done: number;
  rejected: number;
  /** Rows of the next batch. */
  size: number;
  /** Counts the requests that were closed without effect, whose keys cannot be used again. */
  closed: number;
}

export type Verdict =
  | { readonly kind: "imported"; readonly ms: number }
  | { readonly kind: "refused"; readonly reason: string }
  /** `isClosed`: the request is known to have had no effect. */
  | { readonly kind: "stopped"; readonly reason: string; readonly isClosed: boolean };

export interface BatchPorts {
  readonly send: (input: string, key: string) => Promise<Verdict>;
  /** Makes the progress durable, with these further lines of the file of rejected rows. */
  readonly save: (progress: Progress, rejected: readonly Rejection[]) => void;
}

export interface Rejection {
  readonly source: SourceRow;
  readonly reason: string;
}

type Entry = { readonly source: SourceRow; readonly row: Row } | Rejection;

function entryOf(source: SourceRow, target: Target): Entry {
  try {
    return { source, row: target.rowOf(source.values()) };
  } catch (error) {
    if (!(error instanceof RowProblem)) throw error;
    return { source, reason: error.message };
  }
}

const rowsOf = (entries: readonly Entry[]): Row[] => entries.flatMap((entry) => ("row" in entry ? entry.row : []));

/** The longest start of these entries that fits into one request. */
function fitting(entries: readonly Entry[], target: Target): readonly Entry[] {
  let shared: string | undefined;
  let bytes = 0;
  const end = entries.findIndex((entry, at) => {
    if (!("row" in entry)) return false;
    const text = JSON.stringify(entry.row.shared);
    shared ??= text;
    bytes += Buffer.byteLength(JSON.stringify(entry.row.own));
    return at > 0 && (text !== shared || bytes > BATCH_BYTES);
  });
  const batch = end < 0 ? entries : entries.slice(0, end);
  const rows = rowsOf(batch);
  return rows.length > 1 && target.problemsOf(rows).length > 0
    ? fitting(batch.slice(0, batch.length >> 1), target)
    : batch;
}

/** Continues from `progress`, and updates it. */
export async function sendRows(
  rows: AsyncIterable<SourceRow>,
  target: Target,
  progress: Progress,
  ports: BatchPorts,
): Promise<void> {
  const waiting: Entry[] = [];
  let skipped = progress.done;
  for await (const source of rows) {
    if (skipped-- > 0) continue;
    waiting.push(entryOf(source, target));
    while (waiting.length >= progress.size) await sendNext(waiting, target, progress, ports);
  }
  while (waiting.length > 0) await sendNext(waiting, target, progress, ports);
}

async function sendNext(
  waiting: Entry[],
  target: Target,
  progress: Progress,
  { send, save }: BatchPorts,
): Promise<void> {
  const batch = fitting(waiting.slice(0, progress.size), target);
  const rows = rowsOf(batch);
  // The key does not depend on the batch's extent: if a resumed import built another batch, the cluster would refuse it.
  const key = `${progress.done}-${progress.closed}`;
  const verdict: Verdict =
    rows.length === 0 ? { kind: "imported", ms: 0 } : await send(JSON.stringify(target.inputOf(rows)), key);
  if (verdict.kind === "stopped") {
    if (verdict.isClosed) progress.closed++;
    save(progress, []);
    throw new CommandFailure(
      `stopped at lines ${batch[0]?.source.line} to ${batch.at(-1)?.source.line}: ${verdict.reason}`,
    );
  }
  if (verdict.kind === "refused" && rows.length > 1) {
    progress.closed++;
    progress.size = batch.length >> 1;
    save(progress, []);
    return;
  }
  const rejected = batch.flatMap((entry): Rejection[] => {
    if ("reason" in entry) return [entry];
    return verdict.kind === "refused" ? [{ source: entry.source, reason: verdict.reason }] : [];
  });
  waiting.splice(0, batch.length);
  progress.done += batch.length;
  progress.rejected += rejected.length;
  if (verdict.kind === "imported" && verdict.ms > BATCH_MS) progress.size = Math.ceil(batch.length / 2);
  else if (verdict.kind === "imported" && verdict.ms < BATCH_MS / 2)
    progress.size = Math.min(2 * progress.size, BATCH_ROWS_MAX, target.rowsMax);
  save(progress, rejected);
}
