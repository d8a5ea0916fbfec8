/** Lists object names from a master whose database has everything up to a cursor, so that no object is missed. */
import { setTimeout as pause } from "node:timers/promises";
import { isAbsent, type VersionsAt } from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";
import { parseCursor } from "../history/cursor.ts";
import type { History, HistoryCursor } from "../history/stream-types.ts";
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

/** All names with a prefix. A page is yielded once it has at least `length` of them. */
export async function* namePages(
  names: ObjectNames,
  prefix: string,
  cursor: HistoryCursor,
  length = NAMES_PER_QUERY,
): AsyncGenerator<string[], void> {
  const page: string[] = [];
  for (let after: string | undefined = ""; after !== undefined; ) {
    const listed = await names({ prefix, after, limit: NAMES_PER_QUERY }, cursor);
    page.push(...listed);
    after = listed[NAMES_PER_QUERY - 1];
    if (page.length >= (after === undefined ? 1 : length)) yield page.splice(0);
  }
}

/** The bytes of a deleted object are null. */
export async function* objectsOf(
  type: string,
  names: ObjectNames,
  history: Pick<History, "end" | "valuesAt">,
): AsyncGenerator<readonly [object: string, bytes: string | null], void> {
  const cursor = await history.end();
  for await (const page of namePages(names, `${type}/`, cursor))
    for (const [object, { bytes }] of await history.valuesAt(page, cursor))
      yield [object, bytes === null || isAbsent(bytes) ? null : bytes];
}
