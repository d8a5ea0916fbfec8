/** The heads of unique values. The database has none, so they are read from the core and its store, which may be ahead of it. */
import { setImmediate as nextTurn } from "node:timers/promises";
import type { StateMaster } from "@redoubt/protocol";
import { HISTORY_ITEMS_MAX, LISTED_OBJECTS_MAX, type Slot } from "@redoubt/shared";
import type { DiskStore } from "../../adapters/store/disk-store.ts";

export interface HeadSources {
  readonly core: Pick<StateMaster, "objectHead" | "headPrefix">;
  readonly rows: Pick<DiskStore, "keysAfter">;
}

interface HeadSearch {
  readonly prefix: string;
  readonly after: string;
  readonly limit: number;
  /** Only those from later slots. */
  readonly since?: Slot;
}

type NamedHead = NonNullable<ReturnType<StateMaster["objectHead"]>> & { readonly object: string };

/** In order. */
async function* namesAfter({ core, rows }: HeadSources, prefix: string, after: string): AsyncGenerator<string[]> {
  const table = core.headPrefix;
  for (let last = table + (after > prefix ? after : prefix); ;) {
    const keys = await rows.keysAfter(table + prefix, last, LISTED_OBJECTS_MAX);
    if (core.headPrefix !== table) throw new Error("this master's state was replaced during the search");
    if (keys.length === 0) return;
    last = keys.at(-1) as string;
    yield keys.map((key) => key.slice(table.length));
  }
}

/** By name. */
export async function uniqueHeads(sources: HeadSources, search: HeadSearch): Promise<NamedHead[]> {
  const { prefix, after, limit, since = 0 } = search;
  const found: NamedHead[] = [];
  for await (const names of namesAfter(sources, prefix, after))
    for (const [index, object] of names.entries()) {
      // Each look-up may read the disk, and Paxos must not wait for all of them.
      if (index % HISTORY_ITEMS_MAX === 0) await nextTurn();
      const head = sources.core.objectHead(object);
      if (head && head.slot > since && found.push({ object, ...head }) === limit) return found;
    }
  return found;
}

export async function countUniqueHeads(sources: HeadSources, prefix: string): Promise<number> {
  let count = 0;
  for await (const names of namesAfter(sources, prefix, "")) count += names.length;
  return count;
}
