/**
 * The port through which a core keeps state that is too large for memory (ADR 0009). The rows are a function of the
 * journal. The driver saves them atomically with each checkpoint, so a restored core finds exactly the rows that it had
 * at that checkpoint, and a core that starts without one finds none.
 *
 * Reads are synchronous and see all earlier writes. Writes only reach memory.
 */

/** Produces a row's bytes when they are needed, so that a row that is soon overwritten is never encoded. */
export interface LazyRow {
  /** Roughly the memory that it holds. */
  readonly length: number;
  encode(): Uint8Array;
}

export type Row = Uint8Array | LazyRow;

export const bytesOfRow = (row: Row): Uint8Array => ("encode" in row ? row.encode() : row);

const SURROGATES = 0xd800;
/** Surrogates stand for characters that follow all others. */
const rankOf = (unit: number): number => (unit < SURROGATES ? unit : unit < 0xe000 ? unit + 0x2000 : unit - 0x800);

/** The order of the keys' UTF-8, in which the engine keeps them. */
export function compareKeys(one: string, other: string): number {
  const length = Math.min(one.length, other.length);
  let at = 0;
  while (at < length && one.charCodeAt(at) === other.charCodeAt(at)) at++;
  return at === length ? one.length - other.length : rankOf(one.charCodeAt(at)) - rankOf(other.charCodeAt(at));
}

/** In order. */
export const keysAfter = (keys: Iterable<string>, prefix: string, after: string): string[] =>
  [...keys].filter((key) => key.startsWith(prefix) && compareKeys(key, after) > 0).sort(compareKeys);

export interface RowStore {
  /** @throws StoreDamagedError instead of returning a wrong row, or none where there should be one */
  get(key: string): Uint8Array | undefined;
  /** A faster `get` for a scan in key order. The row may be corrupt, so only a reader that checks it by other means may get it. */
  getUnchecked?(key: string): Uint8Array | undefined;
  /** The row must not change afterwards. */
  set(key: string, row: Row): void;
  delete(key: string): void;
}

/** The driver must perform no effect of the step that threw this, and start the core again without the rows. */
export class StoreDamagedError extends Error {
  override readonly name = "StoreDamagedError";
}

/** For the simulator and for tests. */
export class MemoryRows implements RowStore {
  readonly rows: Map<string, Row>;

  constructor(rows: Iterable<readonly [string, Row]> = []) {
    this.rows = new Map(rows);
  }

  get(key: string): Uint8Array | undefined {
    const row = this.rows.get(key);
    return row && bytesOfRow(row);
  }

  set(key: string, row: Row): void {
    this.rows.set(key, row);
  }

  delete(key: string): void {
    this.rows.delete(key);
  }

  /** For a replica's `listKeys`. */
  keysAfter(prefix: string, after: string, count: number): string[] {
    return keysAfter(this.rows.keys(), prefix, after).slice(0, count);
  }

  copy(): MemoryRows {
    return new MemoryRows(this.rows);
  }

  equals(other: MemoryRows): boolean {
    if (this.rows.size !== other.rows.size) return false;
    return [...this.rows].every(([key, row]) => {
      const [own, theirs] = [bytesOfRow(row), other.get(key)];
      return own.length === theirs?.length && own.every((byte, index) => byte === theirs[index]);
    });
  }
}

export const uncheckedRow = (rows: RowStore, key: string): Uint8Array | undefined =>
  rows.getUnchecked ? rows.getUnchecked(key) : rows.get(key);
