/** Turns what an administrator names into the versions that go and the objects that stay. The preview and the order both use it. */
import { isAbsent, userPrincipal } from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";
import { counted } from "../../quarantine/review/review-sentences.ts";
import type { History, HistoryCursor, HistoryValue, ValuePages } from "../history/stream-types.ts";
import { heldAmong, type HeldParts, keptAs } from "./held.ts";
import { ERASED_OBJECTS_MAX, fitting } from "./orders.ts";
import type { PersonalTypes } from "./personal-types.ts";
import type { ErasureSelection, ErasureTarget, KeptObject } from "./types.ts";

export interface SelectionParts extends HeldParts {
  readonly history: Pick<History, "end" | "valuesAt" | "hold"> & { readonly pagesAt: ValuePages };
  readonly types: () => PersonalTypes;
}

export interface Selected {
  readonly kind: string;
  readonly title: string;
  readonly targets: ErasureTarget[];
  readonly kept: KeptObject[];
  readonly hasMore: boolean;
}

/** By object: its user, and for a replay how far it was erased. */
type Named = Map<string, { readonly user: string | null; readonly through?: number }>;

export const keptForItsType = (object: string): KeptObject =>
  keptAs(object, "keeps-history", "Its type keeps its history. To erase it anyway, name the object.");

export async function select(parts: SelectionParts, selection: ErasureSelection): Promise<Selected> {
  const cursor = await parts.history.end({ isComplete: true });
  const release = parts.history.hold("The preview of an erasure", cursor);
  try {
    if ("deleted" in selection) return await selectDeleted(parts, cursor);
    const named = "users" in selection ? await objectsOfUsers(parts, selection.users, cursor) : namedIn(selection);
    const values = await parts.history.valuesAt([...named.keys()], cursor);
    const existing: Named = new Map([...named].filter(([object]) => values.get(object)?.number));
    checkFound(selection, existing);
    const { targets, kept } = await sort(parts, selection, existing, values);
    return selected(selection, targets, kept);
  } finally {
    release();
  }
}

function selected(selection: ErasureSelection, all: readonly ErasureTarget[], kept: KeptObject[]): Selected {
  const targets = fitting(all);
  return { ...describe(selection, targets.length), targets, kept, hasMore: targets.length < all.length };
}

/** A title has no object's name, because the audit log keeps it, and a key may be personal. */
function describe(selection: ErasureSelection, count: number): Pick<Selected, "kind" | "title"> {
  const objects = counted(count, "object");
  if ("objects" in selection) return { kind: "objects", title: `Erase the past values of ${objects}` };
  if ("replay" in selection) return { kind: "replay", title: `Repeat the erasure of ${objects}` };
  if ("deleted" in selection)
    return { kind: "deleted", title: `Erase the past values of ${objects} that were deleted` };
  const [first = "", ...others] = new Set(selection.users);
  return {
    kind: "users",
    title: `Erase ${others.length > 0 ? `${others.length + 1} end users` : userPrincipal(first)}`,
  };
}

function namedIn(selection: { objects: string[] } | { replay: ErasureTarget[] }): Named {
  if ("objects" in selection) return new Map(selection.objects.map((object) => [object, { user: null }]));
  return new Map(
    selection.replay.toSorted((one, other) => one.through - other.through).map((each) => [each.object, each]),
  );
}

/** A replayed list may name objects that were created after the backup. */
function checkFound(selection: ErasureSelection, existing: Named): void {
  const object = "objects" in selection ? selection.objects.find((each) => !existing.has(each)) : undefined;
  if (object !== undefined)
    throw new AdministrationError(
      "not-found",
      `objects: number ${positionIn(selection, object)} has never existed.`,
      "objects",
    );
  const found = new Set([...existing.values()].map(({ user }) => user));
  const user = "users" in selection ? selection.users.find((each) => !found.has(each)) : undefined;
  if (user !== undefined)
    throw new AdministrationError(
      "not-found",
      `users: no end user has had ID number ${positionIn(selection, user)}.`,
      "users",
    );
}

/** The audit log keeps an error, so that must not repeat what somebody has typed, which may be an address. */
const positionIn = (selection: ErasureSelection, text: string): string => {
  const list = Object.values(selection).flat();
  return `${list.indexOf(text) + 1} of ${list.length}`;
};

/** Their accounts, the objects whose keys have their IDs, and what they have deleted. */
async function objectsOfUsers(parts: SelectionParts, users: readonly string[], cursor: HistoryCursor): Promise<Named> {
  const [types, wanted] = [parts.types(), new Set(users)];
  const named: Named = new Map(users.flatMap((user) => types.namesOf(user).map((object) => [object, { user }])));
  for (const prefix of types.prefixesOf(users))
    for await (const page of parts.history.pagesAt(prefix, cursor))
      for (const [object] of page) {
        const user = types.usersIn(object).find((each) => wanted.has(each));
        if (user !== undefined) named.set(object, { user });
      }
  const limit = 2 * ERASED_OBJECTS_MAX;
  // Somebody else may have created it again.
  for (const { object, user, version } of await parts.database.answering(({ deletions }) =>
    deletions.list({ users, limit }),
  ))
    if (version > 0 && (named.get(object)?.through ?? 0) < version && !types.usersIn(object).includes(user ?? ""))
      named.set(object, { user, through: version - 1 });
  return named;
}

async function selectDeleted(parts: SelectionParts, cursor: HistoryCursor): Promise<Selected> {
  const selection = { deleted: true } as const;
  const [targets, kept]: [ErasureTarget[], KeptObject[]] = [[], []];
  const types = parts.types();
  for (const type of types.erased)
    for await (const page of parts.history.pagesAt(`${type}/`, cursor)) {
      if (targets.length > ERASED_OBJECTS_MAX) break;
      const deleted = page.flatMap(([object, bytes]) => (bytes !== null && isAbsent(bytes) ? object : []));
      if (deleted.length === 0) continue;
      const named: Named = new Map(deleted.map((object) => [object, { user: types.usersIn(object)[0] ?? null }]));
      const sorted = await sort(parts, selection, named, await parts.history.valuesAt(deleted, cursor));
      targets.push(...sorted.targets);
      if (kept.length < ERASED_OBJECTS_MAX) kept.push(...sorted.kept.filter(({ why }) => why !== "erased"));
    }
  return selected(selection, targets, kept);
}

async function sort(
  parts: SelectionParts,
  selection: ErasureSelection,
  named: Named,
  values: ReadonlyMap<string, HistoryValue>,
): Promise<Pick<Selected, "targets" | "kept">> {
  const objects = [...named.keys()].sort();
  const covering = await parts.database.answering(({ erasures }) => erasures.covering(objects));
  const personal = parts.types();
  const [targets, kept]: [ErasureTarget[], KeptObject[]] = [[], []];
  for (const object of objects) {
    const { number = 0, bytes = null } = values.get(object) ?? {};
    const { user = null, through: limit = number } = named.get(object) ?? {};
    const earlier = covering.get(object);
    // A restored cluster numbers its new versions by itself, so a deletion there may come after the listed version.
    const through = "replay" in selection && isAbsent(bytes) ? number - 1 : Math.min(limit, number - 1);
    const isRestored = "replay" in selection && limit >= number;
    if (!isAbsent(bytes))
      kept.push(isRestored ? keptAs(object, "restored", RESTORED) : keptAs(object, "current", CURRENT));
    if (through < 1) continue;
    if (earlier && earlier.through >= through) kept.push(coveredBy(object, earlier));
    else if ("users" in selection && personal.keepsHistory(object)) kept.push(keptForItsType(object));
    else targets.push({ object, through, user });
  }
  const held = await heldAmong(parts, targets);
  return { targets: targets.filter(({ object }) => !held.has(object)), kept: [...kept, ...held.values()] };
}

const CURRENT = "It still exists, so its current value stays. Delete or anonymise it in the application first.";

const RESTORED =
  "The restore has brought it back. Delete or anonymise it in the application, and replay the list again.";

const coveredBy = (object: string, { id, state }: { id: string; state: string }): KeptObject =>
  state === "done"
    ? keptAs(object, "erased", `Erasure ${id} has erased its past values.`, `/erasure?id=${id}`)
    : keptAs(object, "ordered", `It is part of erasure ${id}, which has not finished.`, `/erasure?id=${id}`);
