/** The stream of verified changes, as search, check, repair and the change feed see it. */
import type { ChangeRecord, Digest, Epoch, RequestId, ServerName } from "@redoubt/shared";

/** `SLOT.INDEX`: the place before the change with that index among those that the slot verified. */
export type HistoryCursor = string;

export interface ChangeFacts {
  /** Just before this change. It also identifies it. */
  readonly position: HistoryCursor;
  /** Just after it. */
  readonly cursor: HistoryCursor;
  /** When the masters verified it, in milliseconds since 1970. */
  readonly at: number;
  readonly requestId: RequestId;
  readonly attempt: number;
  readonly operation: string;
  readonly principal: string;
  /** When the regulator admitted it. */
  readonly now: number;
  readonly seed: Digest;
  readonly applicationVersion: string;
  readonly executionServer: ServerName;
  readonly epoch: Epoch;
  readonly input: string;
  /** The JSON of {status, body}. */
  readonly reply: string;
  /** When its input and reply were erased. They are markers then, as erased values are (`erasedAtOf`). */
  readonly erasedAt?: number;
}

/** Stored bytes. Null, with number 0, if the object has never existed. */
export interface HistoryValue {
  readonly number: number;
  readonly bytes: string | null;
}

export interface HistoryWrite {
  readonly object: string;
  readonly number: number;
  readonly before: string | null;
  readonly after: string;
}

/** It includes index objects and credentials. A refusal is a change without writes. */
export interface HistoryChange extends ChangeFacts {
  readonly reads: readonly (HistoryValue & { readonly object: string })[];
  readonly writes: readonly HistoryWrite[];
}

export interface HistoryPage {
  /** In serial order. There may be none. */
  readonly changes: readonly HistoryChange[];
  /** Where to resume. */
  readonly cursor: HistoryCursor;
}

export interface HistoryRange {
  /** Default: the start of history. */
  readonly from?: HistoryCursor | undefined;
  /** Default: after what the masters have verified when reading begins. */
  readonly to?: HistoryCursor | undefined;
  /** What holds the horizon back meanwhile, such as "A history check". */
  readonly job: string;
  /** Never pauses for live traffic. */
  readonly isUrgent?: boolean | undefined;
  /** Other changes are skipped before their values are looked up. */
  readonly select?: ((change: ChangeFacts, written: readonly { readonly object: string }[]) => boolean) | undefined;
  /** Gets every change with what it wrote, which needs no look-up. */
  readonly watch?: ((change: ChangeFacts, written: ChangeRecord["writes"]) => void) | undefined;
  /** Reads and writes of other objects are left out. */
  readonly objects?: ((object: string) => boolean) | undefined;
  readonly withoutReads?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface HistoryStart {
  readonly cursor: HistoryCursor;
  /** The time of the retention horizon; null if history is complete. */
  readonly droppedBefore: number | null;
}

export interface History {
  /** Holds the horizon back until the loop ends. The last page's cursor is the end of the range. */
  read(range: HistoryRange): AsyncGenerator<HistoryPage, void>;
  start(): Promise<HistoryStart>;
  /** After every request that has been answered. If the masters cannot verify one in time, it is left out, or with `isComplete` this rejects. */
  end(options?: { readonly isComplete?: boolean }): Promise<HistoryCursor>;
  /** Before the first change that was verified at or after this time. Refuses a time before the horizon. */
  cursorAt(time: number): Promise<HistoryCursor>;
  valuesAt(objects: readonly string[], cursor: HistoryCursor): Promise<Map<string, HistoryValue>>;
  /** Keeps the horizon before `from` until the returned function is called, or this manager stops. */
  hold(job: string, from: HistoryCursor): () => void;
}

export type ValuePage = readonly (readonly [object: string, bytes: string | null])[];

/** All objects with a prefix, by name. The bytes are null for one that was created after the cursor. No page is empty. */
export type ValuePages = (prefix: string, at: HistoryCursor, after?: string) => AsyncIterable<ValuePage>;
