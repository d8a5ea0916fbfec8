/**
 * A core's rows on disk (ADR 0009). Changes collect in memory until they are committed, atomically and together with a
 * *label* that says which state they belong to. Nothing is synced: after a power cut the store holds an earlier commit,
 * or is found damaged and starts empty.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { bytesOfRow, compareKeys, keysAfter, type Row, type RowStore, StoreDamagedError } from "@redoubt/protocol";
import { causeOf, type Changes, CheckedLevel, type Entry } from "./checked-level.ts";
import { ENTRY_FILE, removeStore } from "./store-folder.ts";
import { type StoreView, withChanges } from "./store-view.ts";
import { checkTables } from "./table-check.ts";

/** Sorts before the cores' keys, which begin with a letter or a digit. */
const LABEL = " label";
/** The memory of a changed row, besides its key and its bytes. */
const CHANGE_BYTES = 160;
const COMMIT_BYTES_MAX = 12 * 1024 * 1024;
/** A new key is looked up several times before it is written. */
const ABSENT_MAX = 8_192;
/** The files are intact, but the machine lacks something. */
const SHORTAGE = /No space left|quota exceeded|File too large|Too many open files|Cannot allocate memory/i;

export const isShortage = (error: unknown): boolean => SHORTAGE.test(causeOf(error));

/** A store may hold two of each, because one fills while the other is written. */
export interface StoreMemory {
  /** The changed rows of one commit. */
  readonly commitBytes: number;
  /** The engine's write buffer. */
  readonly bufferBytes: number;
}

export interface StoreOptions {
  readonly directory: string;
  readonly memory: StoreMemory;
  /** The store could not be opened, and starts empty. */
  readonly onDiscarded?: (reason: string) => void;
  /** Called before the error is thrown. The files have been removed, and the owner must start again. */
  readonly onDamaged?: (error: StoreDamagedError) => void;
  /** The engine accepts no write after a failed one. Reads stay correct, and changes stay in memory. */
  readonly onUnwritable?: (reason: string) => void;
}

export class DiskStore implements RowStore {
  #options: StoreOptions;
  #level: CheckedLevel;
  #changes = new Map<string, Row | null>();
  #changedBytes = 0;
  /** Commits that are not written yet, newest first. */
  readonly #committing: Changes[] = [];
  readonly #absent = new Set<string>();
  /** Writes and page reads take turns. */
  #last: Promise<unknown> = Promise.resolve();
  /** Each resolves when its view is closed. */
  readonly #views = new Set<Promise<void>>();
  #failure: Error | undefined;
  #isClosed = false;

  private constructor(options: StoreOptions, level: CheckedLevel) {
    this.#options = options;
    this.#level = level;
  }

  /** Rejects only if the machine is at fault, for example with a full disk. */
  static async open(options: StoreOptions): Promise<DiskStore> {
    if (!existsSync(join(options.directory, ENTRY_FILE))) removeStore(options.directory);
    let level: CheckedLevel | undefined;
    try {
      await checkTables(options.directory);
      level = await openLevel(options);
      level.get(LABEL);
    } catch (error) {
      await level?.close();
      if (isShortage(error)) throw error;
      options.onDiscarded?.(causeOf(error));
      removeStore(options.directory);
      level = await openLevel(options);
    }
    return new DiskStore(options, level);
  }

  get directory(): string {
    return this.#options.directory;
  }

  /** The label of the last commit. */
  get label(): Uint8Array | undefined {
    return this.get(LABEL);
  }

  /** The size of the uncommitted rows. At 1 they should be committed. */
  get load(): number {
    return this.#changedBytes / Math.min(COMMIT_BYTES_MAX, this.#options.memory.commitBytes);
  }

  get isWritable(): boolean {
    return this.#failure === undefined;
  }

  get(key: string): Uint8Array | undefined {
    const changed = this.#changed(key);
    if (changed !== undefined) return changed === null ? undefined : bytesOfRow(changed);
    if (this.#absent.has(key)) return undefined;
    try {
      const row = this.#level.get(key);
      if (row !== undefined) return row;
    } catch (error) {
      throw this.#unreadable(error);
    }
    if (this.#absent.size >= ABSENT_MAX) this.#absent.clear();
    this.#absent.add(key);
    return undefined;
  }

  getUnchecked(key: string): Uint8Array | undefined {
    if (this.#changed(key) !== undefined) return this.get(key);
    try {
      return this.#level.getUnchecked(key);
    } catch (error) {
      throw this.#unreadable(error);
    }
  }

  #changed(key: string): Row | null | undefined {
    let row = this.#changes.get(key);
    for (let index = 0; row === undefined && index < this.#committing.length; index++)
      row = this.#committing[index]?.get(key);
    return row;
  }

  set(key: string, row: Row | null): void {
    const before = this.#changes.get(key);
    if (before === undefined) this.#changedBytes += CHANGE_BYTES + key.length;
    this.#changedBytes += (row?.length ?? 0) - (before?.length ?? 0);
    this.#changes.set(key, row);
    this.#absent.delete(key);
  }

  delete(key: string): void {
    this.set(key, null);
  }

  /**
   * Writes the rows as they are now, once `label` has resolved. Without a label, the store has none until the next commit.
   */
  commit(label?: Promise<Uint8Array>): Promise<void> {
    label?.catch(() => undefined);
    if (this.#failure) return Promise.reject(this.#failure);
    const changes = this.#changes;
    this.#changes = new Map();
    this.#changedBytes = 0;
    this.#committing.unshift(changes);
    return this.#inTurn(async () => {
      changes.set(LABEL, (await label?.catch(() => undefined)) ?? null);
      this.#absent.delete(LABEL);
      await this.#write(changes);
      this.#committing.pop();
    });
  }

  async #write(changes: Changes): Promise<void> {
    if (this.#failure) throw this.#failure;
    try {
      await this.#level.write(changes);
    } catch (error) {
      this.#failure = new Error(causeOf(error));
      if (!isShortage(error)) throw this.#unreadable(error);
      this.#options.onUnwritable?.(this.#failure.message);
      throw this.#failure;
    }
  }

  #inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#last.then(work);
    this.#last = result.catch(() => undefined);
    return result;
  }

  #unreadable(error: unknown): unknown {
    return this.#isClosed || isShortage(error) ? error : this.damaged(causeOf(error));
  }

  /** Gives the store up. Its owner calls this too, if a row fails a check of its own. */
  damaged(reason: string): StoreDamagedError {
    const error = new StoreDamagedError(reason);
    removeStore(this.#options.directory);
    this.#options.onDamaged?.(error);
    return error;
  }

  async #page(prefix: string, after: string | undefined): Promise<Entry[]> {
    try {
      for await (const page of this.#level.pages(prefix, after)) return page;
      return [];
    } catch (error) {
      throw this.#unreadable(error);
    }
  }

  /** The next keys with this prefix, in order. They skip no row that exists now, and may name deleted ones. */
  async keysAfter(prefix: string, after: string, count: number): Promise<string[]> {
    const changed = [this.#changes, ...this.#committing].flatMap((layer) =>
      keysAfter(layer.keys(), prefix, after).filter((key) => layer.get(key) !== null),
    );
    const stored = (await this.#inTurn(() => this.#page(prefix, after))).map(([key]) => key);
    const last = stored.at(-1);
    const between = changed.filter((key) => last === undefined || compareKeys(key, last) < 0);
    return [...new Set([...stored, ...between])].sort(compareKeys).slice(0, count);
  }

  /**
   * The rows with this prefix as of the last call of {@link commit}, in key order and checked. Iterate at least once, or
   * the view stays open. Rows that are overwritten during a scan may outlast {@link erase}.
   */
  scan(prefix: string): AsyncIterable<readonly Entry[]> {
    const taken = this.#inTurn(async () => this.#failure ?? this.#level.snapshot());
    return this.#pagesOf(prefix, taken);
  }

  async *#pagesOf(prefix: string, taken: Promise<Error | ReturnType<CheckedLevel["snapshot"]>>) {
    const snapshot = await taken;
    if (snapshot instanceof Error) throw snapshot;
    try {
      for await (const page of this.#level.pages(prefix, undefined, snapshot))
        yield page.filter(([key]) => key !== LABEL);
    } catch (error) {
      throw this.#unreadable(error);
    } finally {
      await snapshot.close();
    }
  }

  /** The rows with this prefix as they are now. An open view delays {@link erase}. */
  view(prefix: string): StoreView {
    const snapshot = this.#level.snapshot();
    const changes = new Map<string, Row | null>();
    for (const layer of [...this.#committing.toReversed(), this.#changes])
      for (const [key, row] of layer) if (key.startsWith(prefix)) changes.set(key, row);
    let release = (): void => undefined;
    const closed = new Promise<void>((resolve) => {
      release = resolve;
    });
    this.#views.add(closed);
    return {
      pages: () => withChanges(this.#pagesOf(prefix, Promise.resolve(snapshot)), changes),
      close: async () => {
        await snapshot.close();
        this.#views.delete(closed);
        release();
      },
    };
  }

  /**
   * Checks the committed rows with this prefix while commits go on, and deletes those that `isObsolete` names. They must
   * be obsolete as of the last commit too. Yields the bytes of each page, so that the caller can set the pace.
   */
  async *sweep(prefix: string, isObsolete?: (key: string, row: Buffer) => boolean): AsyncGenerator<number, void> {
    await checkTables(this.directory).catch((error) => Promise.reject(this.#unreadable(error)));
    let after: string | undefined;
    const next = async (): Promise<Entry[]> => {
      const page = this.#isClosed ? [] : await this.#page(prefix, after);
      const obsolete = page.filter(([key, row]) => key !== LABEL && isObsolete?.(key, row));
      if (obsolete.length > 0) await this.#write(new Map(obsolete.map(([key]) => [key, null])));
      after = page.at(-1)?.[0];
      return page;
    };
    for (let page = await this.#inTurn(next); page.length > 0; page = await this.#inTurn(next))
      yield page.reduce((sum, [key, row]) => sum + key.length + row.length, 0);
  }

  /** Removes from the files every row that a commit so far has overwritten or deleted. It rewrites most of the store. */
  async erase(): Promise<void> {
    const touch = () => this.#inTurn(() => this.#write(new Map()));
    await Promise.all([this.#last, ...this.#views]);
    await this.#level.flush();
    // Every flushed file holds the number of a write, so the next write overlaps it.
    await touch();
    await this.#level.compact();
    // A compaction reports no error, but the next write does.
    await touch();
  }

  /** Removes every row. Nothing may use the store until this has resolved. */
  async clear(): Promise<void> {
    await this.#last;
    this.#changes = new Map();
    this.#changedBytes = 0;
    if (this.#level.isEmpty) return;
    await this.#level.close();
    removeStore(this.#options.directory);
    this.#level = await openLevel(this.#options);
  }

  /** Closes its files, has `move` rename their folder, and opens them there. Nothing may use the store meanwhile. */
  moveTo(directory: string, move: () => void): Promise<void> {
    return this.#inTurn(async () => {
      await this.#level.close();
      move();
      this.#options = { ...this.#options, directory };
      this.#level = await openLevel(this.#options);
    });
  }

  /** Uncommitted rows are lost. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#last;
    await this.#level.close();
  }
}

const openLevel = ({ directory, memory }: StoreOptions): Promise<CheckedLevel> =>
  CheckedLevel.open(directory, memory.bufferBytes);
