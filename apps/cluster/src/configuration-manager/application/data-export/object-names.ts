/** Lists object names from a master whose database has everything up to a cursor, so that no object is missed. */
import { setTimeout as pause } from "node:timers/promises";
import { isAbsent, type VersionsAt } from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";
import { parseCursor } from "../history/cursor.ts";
import type { History, HistoryCursor, ValuePage } from "../history/stream-types.ts";
import type { ObjectHeadEntry, StateLink } from "../../links/state-link.ts";

const QUERY_TIMEOUT_MS = 10_000;
const RETRY_MS = 200;
const RETRIES_FOR_MS = 15_000;

/** Sorted. They include deleted objects, and those created after the cursor. */
export type ObjectNames = (
  page: { readonly prefix: string; readonly after: string; readonly limit: number },
  cursor: HistoryCursor,
) => Promise<string[]>;

export const objectNames =
  (state: Pick<StateLink, "masters" | "ask">): ObjectNames =>
  async (page, cursor) => {
    const probe = { kind: "versionsAt", objects: [], ...parseCursor(cursor) } as const;
    for (const limit = performance.now() + RETRIES_FOR_MS; performance.now() < limit; await pause(RETRY_MS))
      // The primary has the most work, so it is asked last.
      for (const master of state.masters.toReversed()) {
        const reached = (await state.ask(master, probe, QUERY_TIMEOUT_MS)) as VersionsAt | undefined;
        const heads = reached?.versions && (await state.ask(master, { kind: "objects", ...page }, QUERY_TIMEOUT_MS));
        if (Array.isArray(heads)) return (heads as ObjectHeadEntry[]).map(({ object }) => object);
      }
    throw new AdministrationError("unavailable", "No state master can list the objects at the moment.");
  };

const NAMES_PER_QUERY = 256;
/** A page takes several round trips to a master and a replica, so the next ones are read while the caller works. */
const PAGES_AHEAD = 3;

/** The values at a cursor of all objects with a prefix, by name. The bytes are null for one that was created later. */
export async function* valuePages(
  { names, history }: { readonly names: ObjectNames; readonly history: Pick<History, "valuesAt"> },
  prefix: string,
  cursor: HistoryCursor,
): AsyncGenerator<ValuePage, void> {
  const read = async (listing: Promise<string[]>): Promise<ValuePage> => {
    const listed = await listing;
    const found = listed.length === 0 ? undefined : await history.valuesAt(listed, cursor);
    return listed.map((object) => [object, found?.get(object)?.bytes ?? null]);
  };
  const list = async (after: string | undefined): Promise<string[]> =>
    after === undefined ? [] : names({ prefix, after, limit: NAMES_PER_QUERY }, cursor);
  const ahead: Promise<ValuePage>[] = [];
  for (let listing: Promise<string[]> | undefined; ; ) {
    while (ahead.length < PAGES_AHEAD) {
      listing = listing?.then((before) => list(before[NAMES_PER_QUERY - 1])) ?? list("");
      const reading = read(listing);
      // The caller may leave before it needs the page.
      reading.catch(() => undefined);
      ahead.push(reading);
    }
    const page = await ahead.shift();
    if (!page?.length) return;
    yield page;
  }
}

/** The bytes of a deleted object are null. */
export async function* objectsOf(
  type: string,
  names: ObjectNames,
  history: Pick<History, "end" | "valuesAt">,
): AsyncGenerator<ValuePage[number], void> {
  for await (const page of valuePages({ names, history }, `${type}/`, await history.end()))
    for (const [object, bytes] of page) yield [object, bytes === null || isAbsent(bytes) ? null : bytes];
}
