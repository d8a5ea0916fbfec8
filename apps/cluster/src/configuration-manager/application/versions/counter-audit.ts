/** Compares the counters of a `counts()` invariant with the stored rows, as one version reads them. */
import { isErased } from "@redoubt/shared";
import { type ContractJson, countingObjects, type ObjectContract } from "@redoubt/application/internal";
import { DUPLICATES_LISTED_MAX } from "@redoubt/protocol";
import type { Counter, Upgrader } from "./current-values.ts";

/** Counters that are compared in one pass over the rows, and so held in the manager's memory. @limit Administration */
const COUNTERS_PER_PASS = 500_000;

type ValuePage = readonly (readonly [object: string, bytes: string | null])[];

interface Change {
  readonly writes: readonly { readonly object: string; readonly before: string | null; readonly after: string }[];
}

/** What counters need of the manager's history reader. */
export interface StoredHistory {
  end(options: { readonly isComplete: true }): Promise<string>;
  hold(job: string, from: string): () => void;
  pagesAt(prefix: string, at: string, after?: string): AsyncIterable<ValuePage>;
  valuesAt(objects: readonly string[], at: string): Promise<Map<string, { readonly bytes: string | null }>>;
  read(range: { job: string; from: string; to: string }): AsyncIterable<{ readonly changes: readonly Change[] }>;
}

interface CounterSources {
  readonly history: Pick<StoredHistory, "pagesAt" | "valuesAt">;
  readonly contract: ContractJson;
  readonly upgrader: Upgrader;
}

/** Yields its progress after each read. */
type Steps<Result> = AsyncGenerator<string, Result>;

/** By the object that has the counter: the counter minus the total of its rows. */
type Balances = Map<string, bigint>;

export class CounterAudit {
  readonly counter: Counter;
  /** How many counters the last {@link compare} has read. */
  counted = 0;
  readonly #sources: CounterSources;
  readonly #perPass: number;
  /** Objects whose counter is no integer, or whose amount cannot be computed. */
  readonly #unusable = new Set<string>();

  constructor(sources: CounterSources, counter: Counter, perPass = COUNTERS_PER_PASS) {
    this.#sources = sources;
    this.counter = counter;
    this.#perPass = perPass;
  }

  /** Returns the first objects whose counters are wrong. The caller holds the cursor. */
  async *compare(cursor: string): Steps<string[]> {
    const { name, holders, rows } = this.counter;
    const wrong: string[] = [];
    this.counted = 0;
    for (let after: string | undefined = ""; after !== undefined && wrong.length < DUPLICATES_LISTED_MAX;) {
      const balances: Balances = new Map();
      const pages = this.#sources.history.pagesAt(`${holders}/`, cursor, after);
      after = undefined;
      for await (const page of pages) {
        for (const [object, value] of await this.#counters(page)) balances.set(object, value);
        yield `${name}: ${this.counted + balances.size} counters read`;
        if (balances.size < this.#perPass) continue;
        after = page.at(-1)?.[0];
        break;
      }
      this.counted += balances.size;
      let read = 0;
      // Rows whose counter's object is gone count for nothing.
      for await (const page of balances.size > 0 ? this.#sources.history.pagesAt(`${rows}/`, cursor) : []) {
        for (const [object, amount] of await this.#amounts(page))
          if (balances.has(object)) add(balances, object, -amount);
        read += page.length;
        yield `${name}: ${read} ${rows} objects counted`;
      }
      for (const [object, balance] of balances) if (balance !== 0n) wrong.push(object);
    }
    return this.#listed(wrong);
  }

  /** The objects whose counters did not move with their rows between two cursors. */
  async *drift(history: Pick<StoredHistory, "read">, from: string, to: string): Steps<string[]> {
    const { name, holders, rows } = this.counter;
    const balances: Balances = new Map();
    const objects = (object: string): boolean => isOf(holders, object) || isOf(rows, object);
    const range = { job: "A check of counters", from, to, objects, withoutReads: true, isUrgent: true };
    for await (const { changes } of history.read(range)) {
      const [before, after] = [new Map<string, string | null>(), new Map<string, string | null>()];
      for (const write of changes.flatMap(({ writes }) => writes)) {
        if (isErased(write.before)) throw new Error(`${write.object} was erased during the check; try again`);
        if (!before.has(write.object)) before.set(write.object, write.before);
        after.set(write.object, write.after);
      }
      for (const [side, sign] of [
        [before, -1n],
        [after, 1n],
      ] as const) {
        for (const [object, value] of await this.#counters([...side])) add(balances, object, sign * value);
        for (const [object, amount] of await this.#amounts([...side])) add(balances, object, -sign * amount);
      }
      for (const [object, balance] of balances) if (balance === 0n) balances.delete(object);
      yield `${name}: checking the changes that were made meanwhile`;
    }
    const found = await this.#sources.history.valuesAt([...balances.keys()], to);
    const existing = await this.#values(
      holders,
      [...found].map(([object, { bytes }]) => [object, bytes]),
    );
    return this.#listed([...existing.keys()]);
  }

  #listed(wrong: readonly string[]): string[] {
    return [...new Set([...this.#unusable, ...wrong])].slice(0, DUPLICATES_LISTED_MAX);
  }

  #noteUnusable(object: string): [] {
    if (this.#unusable.size < DUPLICATES_LISTED_MAX) this.#unusable.add(object);
    return [];
  }

  async #counters(page: ValuePage): Promise<(readonly [object: string, value: bigint])[]> {
    const { holders, field } = this.counter;
    return [...(await this.#values(holders, page))].flatMap(([object, value]) => {
      const total = (value as Readonly<Record<string, unknown>>)[field] ?? 0;
      return /^-?\d+$/.test(String(total)) ? [[object, BigInt(String(total))] as const] : this.#noteUnusable(object);
    });
  }

  /** What the rows add, with the objects that count them. */
  async #amounts(page: ValuePage): Promise<(readonly [object: string, amount: bigint])[]> {
    const { counter } = this;
    const rows = await this.#values(counter.rows, page);
    const amounts = await this.#sources.upgrader.amounts(counter, this.#type(counter.rows), [...rows.values()]);
    return [...rows].flatMap(([row, value], at) =>
      countingObjects(counter.in, value).flatMap((object) => {
        const amount = amounts[at];
        return amount === undefined ? this.#noteUnusable(row) : [[object, amount] as const];
      }),
    );
  }

  #values(type: string, page: ValuePage): Promise<Map<string, unknown>> {
    const own = page.flatMap(([object, bytes]) =>
      bytes !== null && isOf(type, object) ? [[object, bytes] as const] : [],
    );
    return this.#sources.upgrader.currentValues(this.#type(type), own);
  }

  #type(name: string): ObjectContract {
    return this.#sources.contract.objects[name] as ObjectContract;
  }
}

const isOf = (type: string, object: string): boolean => object.startsWith(`${type}/`);

const add = (balances: Balances, object: string, by: bigint): void =>
  void balances.set(object, (balances.get(object) ?? 0n) + by);
