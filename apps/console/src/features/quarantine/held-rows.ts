/**
 * Keeps table rows stable: while the pointer or focus is in the table, visible rows neither move nor disappear, and new
 * rows are held back. Pure.
 */
export interface Held<Row> {
  rows: Row[];
  waiting: number;
}

/** `frozen` is what was shown when the pointer entered; null while it is outside. Row contents are always current. */
export function holdRows<Row extends { key: string }>(
  frozen: readonly Row[] | null,
  latest: readonly Row[],
): Held<Row> {
  if (frozen === null) return { rows: [...latest], waiting: 0 };
  const current = new Map(latest.map((row) => [row.key, row]));
  const shown = new Set(frozen.map(({ key }) => key));
  return {
    rows: frozen.map((row) => current.get(row.key) ?? row),
    waiting: latest.filter(({ key }) => !shown.has(key)).length,
  };
}
