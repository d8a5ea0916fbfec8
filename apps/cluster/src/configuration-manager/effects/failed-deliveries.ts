/** Selects the failed deliveries that one call retries or discards. */
import type { OutboxEntry } from "@redoubt/application/internal";
import { checkPreview, previewIdOf } from "../api/previews.ts";

const BULK_MAX = 5_000;

type ReadPage = (after?: string) => Promise<{ entries: readonly OutboxEntry[]; failed: number; next: string | null }>;

interface Choice {
  /** The ID of the preview that the user has read. */
  readonly seen?: string | undefined;
  readonly isWanted: (entry: OutboxEntry) => boolean;
}

export interface FailedSelection {
  /** Oldest first, in the pages of the outbox. */
  readonly pages: readonly (readonly OutboxEntry[])[];
  readonly previewId: string;
  readonly unwanted: number;
  /** Failed deliveries after the selected ones. */
  readonly others: number;
}

/** A preview's ID begins with its count. What fails later comes after those deliveries, and is left out. */
export async function selectFailed(read: ReadPage, { seen, isWanted }: Choice): Promise<FailedSelection> {
  let page = await read();
  const wanted = Math.min(BULK_MAX, seen === undefined ? page.failed : Number.parseInt(seen, 10) || 0);
  const pages: OutboxEntry[][] = [];
  let [count, unwanted] = [0, 0];
  for (;;) {
    const entries = page.entries.filter(isWanted).slice(0, wanted - count);
    if (entries.length > 0) pages.push(entries);
    count += entries.length;
    unwanted += page.entries.filter((entry) => !isWanted(entry)).length;
    if (count >= wanted || page.next === null) break;
    page = await read(page.next);
  }
  const previewId = `${count}-${previewIdOf(pages.flat().map(({ id, due }) => [id, due]))}`;
  checkPreview(seen, previewId);
  return { pages, previewId, unwanted, others: Math.max(0, page.failed - count - unwanted) };
}
