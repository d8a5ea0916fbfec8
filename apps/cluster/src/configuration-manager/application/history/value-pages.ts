/** Reads all objects with a prefix as they were at a cursor, with the master, the replica and the caller working at once. */
import { HISTORY_ITEMS_MAX, isAbsent, type ObjectListing } from "@redoubt/shared";
import type { Listing } from "./decided-order.ts";
import type { History, ValuePage, ValuePages } from "./stream-types.ts";

/** How many pages are read before the caller needs them. */
const PAGES_AHEAD = 4;

export interface PageSources {
  list(after: string): Promise<Listing>;
  read(listed: ObjectListing): Promise<ValuePage>;
}

/** The caller may leave before it needs the result. */
function unawaited<Value>(promise: Promise<Value>): Promise<Value> {
  promise.catch(() => undefined);
  return promise;
}

export async function* readPages({ list, read }: PageSources, after: string): AsyncGenerator<ValuePage, void> {
  const ahead: Promise<ValuePage>[] = [];
  for (let listed: Promise<Listing> | undefined = list(after); listed !== undefined;) {
    const listing: Listing = await listed;
    listed = listing.next === undefined ? undefined : unawaited(list(listing.next));
    for (let first = 0; first < listing.names.length; first += HISTORY_ITEMS_MAX) {
      const part = <Item>(items: readonly Item[]): Item[] => items.slice(first, first + HISTORY_ITEMS_MAX);
      ahead.push(unawaited(read({ names: part(listing.names), checksums: part(listing.checksums) })));
      while (ahead.length > PAGES_AHEAD) yield await (ahead.shift() as Promise<ValuePage>);
    }
  }
  for (const page of ahead) yield await page;
}

/** The objects of a type as they are now. The bytes of a deleted one are null. */
export async function* objectsOf(
  type: string,
  history: Pick<History, "end"> & { readonly pagesAt: ValuePages },
): AsyncGenerator<ValuePage[number], void> {
  for await (const page of history.pagesAt(`${type}/`, await history.end()))
    for (const [object, bytes] of page) yield [object, bytes === null || isAbsent(bytes) ? null : bytes];
}
