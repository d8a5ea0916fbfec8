/** The holds that are stored: those that administrators have placed, and the one on an unusual number of deletions. */
import { userOf } from "@redoubt/application/internal";
import { isUserId, userPrincipal } from "@redoubt/shared";
import { z } from "zod";
import { nameInput, objectInput, reasonInput } from "../../../api/inputs.ts";
import { type Burst, NO_DELETIONS, tallySchema } from "./deletion-rate.ts";
import { isDeletedWithin, isOfUser, isoOf } from "./scope.ts";
import type { ActiveHold } from "./types.ts";

/** Objects, and end users, that one hold names. @limit Retention */
const HOLD_NAMES_MAX = 1_000;
const NAMES_SHOWN = 5;
export const HOLDS_PATH = "/erasure#holds";

const userInput = nameInput
  .transform((text) => userOf(text) ?? text)
  .refine(isUserId, "expected an end user's ID")
  .transform((id) => userPrincipal(id));
const tooMany = `expected at most ${HOLD_NAMES_MAX} names`;

export const placeSchema = z
  .strictObject({
    objects: z.array(objectInput).max(HOLD_NAMES_MAX, tooMany).default([]),
    users: z.array(userInput).max(HOLD_NAMES_MAX, tooMany).default([]),
    all: z.boolean().default(false),
    /** Retention may still drop the history before this time. */
    historyFrom: z.iso.datetime().optional(),
    reason: reasonInput,
  })
  .refine(({ objects, users, all }) => all !== objects.length + users.length > 0, {
    message: "expected either objects or end users, or all",
    path: ["objects"],
  });
export type NewHold = z.infer<typeof placeSchema>;

const placedSchema = z.object({
  id: z.string(),
  by: z.string(),
  at: z.number(),
  reason: z.string(),
  /** With neither objects nor users, it holds everything. */
  objects: z.array(z.string()),
  users: z.array(z.string()),
  historyFrom: z.number(),
});
export type PlacedHold = z.infer<typeof placedSchema>;

const burstSchema = z.object({
  id: z.string(),
  from: z.number(),
  until: z.number(),
  count: z.number(),
  limit: z.number(),
});

export const storedSchema = z
  .object({ last: z.int(), placed: z.array(placedSchema), burst: burstSchema.nullable(), tally: tallySchema })
  .default({ last: 0, placed: [], burst: null, tally: NO_DELETIONS });
export type StoredHolds = z.infer<typeof storedSchema>;

export function describeNames({ objects, users }: Pick<PlacedHold, "objects" | "users">): string {
  const names = [...users.map((user) => `the data of ${user}`), ...objects];
  const more = names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : "";
  return names.length === 0 ? "everything" : names.slice(0, NAMES_SHOWN).join(", ") + more;
}

/** By held principal: objects of others whose erasure would also erase requests of that principal. */
export type Involved = ReadonlyMap<string, ReadonlySet<string>>;

export const usersHeldBy = (placed: readonly PlacedHold[]): string[] => [
  ...new Set(placed.flatMap(({ users }) => users)),
];

export function placedHold(placed: PlacedHold, involved?: Involved): ActiveHold {
  const { id, by, at, reason, users, historyFrom } = placed;
  const objects = new Set(placed.objects);
  const text = `${by} has placed hold ${id}: ${reason}`;
  const keeps = describeNames(placed) + (users.length > 0 ? ", and the objects that their requests involve" : "");
  return {
    hold: { id, reason: "administrator", text, keeps, historyFrom, path: HOLDS_PATH, since: isoOf(at) },
    covers: (erasable) =>
      objects.size + users.length === 0 ||
      objects.has(erasable.object) ||
      users.some((user) => isOfUser(erasable, user) || involved?.get(user)?.has(erasable.object)),
  };
}

export const describeBurst = ({ count, limit }: Burst): string =>
  `${count} objects with personal data were deleted in one day, and up to ${limit} are usual.`;

export function burstHold(burst: NonNullable<StoredHolds["burst"]>): ActiveHold {
  const { id, from, until } = burst;
  const [text, keeps] = [describeBurst(burst), `what was deleted from ${isoOf(from)} to ${isoOf(until)}`];
  return {
    hold: { id, reason: "deletions", text, keeps, historyFrom: from, path: HOLDS_PATH, since: null },
    covers: (erasable) => isDeletedWithin(erasable, from, until),
  };
}
