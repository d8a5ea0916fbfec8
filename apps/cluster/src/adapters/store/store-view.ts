/** The rows of a store as of one moment, including uncommitted ones, while writes go on. */
import { bytesOfRow, compareKeys, type Row } from "@redoubt/protocol";
import type { Entry } from "./checked-level.ts";

export type ViewedRow = readonly [key: string, row: Uint8Array];

export interface StoreView {
  /** In key order, and checked. */
  pages(): AsyncIterable<readonly ViewedRow[]>;
  close(): Promise<void>;
}

/** The committed rows with these changes applied. Null deletes a row. */
export async function* withChanges(
  committed: AsyncIterable<readonly Entry[]>,
  changes: ReadonlyMap<string, Row | null>,
): AsyncGenerator<ViewedRow[], void> {
  const keys = [...changes.keys()].sort(compareKeys);
  let next = 0;
  const takeThrough = (last: string | undefined, rows: ViewedRow[]): ViewedRow[] => {
    for (let key = keys[next]; key !== undefined && compareKeys(key, last ?? key) <= 0; key = keys[++next]) {
      const row = changes.get(key);
      if (row) rows.push([key, bytesOfRow(row)]);
    }
    return rows;
  };
  for await (const page of committed) {
    const rows: ViewedRow[] = [];
    for (const entry of page) {
      takeThrough(entry[0], rows);
      if (keys[next - 1] !== entry[0]) rows.push(entry);
    }
    yield rows;
  }
  yield takeThrough(undefined, []);
}
