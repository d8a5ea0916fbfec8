/** The transaction of one request: reads go to the caller, and writes are buffered. Every value handed out is a copy. */
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import type { Transaction } from "../../authoring/define-execution.ts";
import { plainJson } from "../../model/values/plain-json.ts";
import { objectExists } from "../constraints/constraints.ts";
import type { Emit } from "../effects/emitted.ts";

export class TransactionBuffer {
  readonly #read: (object: string) => Promise<unknown>;
  readonly #seen = new Map<string, Promise<unknown>>();
  readonly #written = new Map<string, unknown>();
  /** Calls that the handler may not have awaited. */
  readonly #open = new Set<Promise<unknown>>();
  readonly transaction: Transaction<ContractDefinition>;

  /** @param read gives null for an absent object */
  constructor(read: (object: string) => Promise<unknown>, emit: Emit) {
    this.#read = read;
    this.transaction = {
      get: (object) => this.#opened(this.#get(object)),
      set: (object, value) => this.#set(object, value),
      create: (object, value) => this.#opened(this.#create(object, value)),
      delete: (object) => this.#opened(this.#delete(object)),
      append: (object, item) => this.#opened(this.#append(object, item)),
      emit: (name, payload, options) => {
        for (const { object, value } of emit(name, payload, options)) this.#set(object, value);
      },
    };
  }

  /**
   * Waits for all calls that the handler started, so that one without `await` takes effect or fails the operation
   * instead of depending on timing.
   */
  async finished(): Promise<void> {
    while (this.#open.size > 0) await Promise.all(this.#open);
  }

  #opened<Value>(call: Promise<Value>): Promise<Value> {
    this.#open.add(call);
    const close = () => this.#open.delete(call);
    call.then(close, close);
    return call;
  }

  async #create(object: string, value: unknown): Promise<void> {
    if ((await this.#get(object)) !== null) throw objectExists(object);
    this.#set(object, value);
  }

  async #delete(object: string): Promise<void> {
    if ((await this.before(object)) === null) this.#written.delete(object);
    else this.#written.set(object, null);
  }

  async #append(object: string, item: unknown): Promise<void> {
    const items = (await this.#get(object)) ?? [];
    if (!Array.isArray(items)) throw new TypeError(`${object} is not a list, so it cannot be appended to`);
    this.#set(object, [...items, item]);
  }

  reads(): string[] {
    return [...this.#seen.keys()];
  }

  writes(): { object: string; value: unknown }[] {
    return [...this.#written].map(([object, value]) => ({ object, value }));
  }

  async #get(object: string): Promise<unknown> {
    if (this.#written.has(object)) return plainJson(this.#written.get(object), object);
    return plainJson(await this.before(object), object);
  }

  /** The value before the request, not copied. */
  before(object: string): Promise<unknown> {
    let seen = this.#seen.get(object);
    if (!seen) {
      seen = this.#read(object);
      this.#seen.set(object, seen);
    }
    return seen;
  }

  #set(object: string, value: unknown): void {
    this.#written.set(object, plainJson(value, object));
  }
}
