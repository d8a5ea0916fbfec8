/** Reads the objects of one type for an export, and keeps reading ahead between its caller's requests. */
import type { ObjectContract } from "@redoubt/application/internal";
import type { ValuePage } from "../history/stream-types.ts";
import { Upgrader } from "../versions/current-values.ts";
import { withoutVerifiers } from "./export-rows.ts";

export class TypeReader {
  readonly type: ObjectContract;
  /** The name of the last object that was read; null at the end. */
  position: string | null;
  readonly #pages: AsyncIterator<ValuePage, void>;
  readonly #upgrader: Upgrader;

  /** @param pages those after `position` */
  constructor(type: ObjectContract, position: string, pages: AsyncIterable<ValuePage>, bundle: string) {
    this.type = type;
    this.position = position;
    this.#pages = pages[Symbol.asyncIterator]();
    this.#upgrader = new Upgrader(bundle);
  }

  /** The next objects that exist, as the version reads them. There may be none before the end. */
  async next(): Promise<Map<string, unknown>> {
    const { value: page } = await this.#pages.next();
    this.position = page?.at(-1)?.[0] ?? null;
    const stored: (readonly [string, string])[] = [];
    for (const [object, bytes] of page ?? []) if (bytes !== null) stored.push([object, withoutVerifiers(bytes)]);
    return this.#upgrader.currentValues(this.type, stored);
  }

  close(): void {
    this.#upgrader.close();
  }
}
