/** Previewing and ordering erasures, their receipts, and the deletions that wait. */
import { isIndexObject, userOf } from "@redoubt/application/internal";
import { isUserId } from "@redoubt/shared";
import { z } from "zod";
import { identifierInput, limitInput, nameInput, objectInput, reasonInput } from "../../api/inputs.ts";
import { change, read } from "../../api/trpc.ts";
import type { Erasures } from "./erasures.ts";

/** End users or objects that one erasure can name. @limit Retention */
const NAMED_MAX = 1_000;

const user = nameInput.transform((text) => userOf(text) ?? text).refine(isUserId, "expected an end user's ID");
const object = objectInput.refine((name) => !isIndexObject(name), "expected an object that is no part of an index");
const listOf = <Item extends z.ZodType>(item: Item) =>
  z.array(item).min(1, "expected at least one").max(NAMED_MAX, `expected at most ${NAMED_MAX}`).optional();

const named = {
  users: listOf(user),
  objects: listOf(object),
  deleted: z.literal(true).optional(),
  replay: listOf(z.object({ object, through: z.int().positive(), user: user.nullable() })),
};
const selection = z
  .strictObject(named)
  .refine(
    (given) => Object.values(given).filter(Boolean).length === 1,
    "expected one of users, objects, deleted and replay",
  )
  .transform(({ users, objects, replay }) => {
    if (users) return { users };
    if (objects) return { objects };
    return replay ? { replay } : { deleted: true as const };
  });
const id = z.object({ id: identifierInput });

export const erasureProcedures = (erasures: Erasures) => ({
  /** Newest first. */
  list: read("metadata.read")
    .input(z.object({ user: user.optional(), after: identifierInput.optional(), limit: limitInput }))
    .query(({ input }) => erasures.list(input)),
  show: read("metadata.read")
    .input(id)
    .query(({ input }) => erasures.show(input.id)),
  /** All of them, for a replay after a restore. */
  objects: read("metadata.read")
    .input(id)
    .query(({ input }) => erasures.objectsOf(input.id)),
  waiting: read("metadata.read")
    .input(z.object({ user: user.optional(), limit: limitInput }))
    .query(({ input }) => erasures.waiting(input)),
  /** It changes nothing, but its input is too long for a URL. */
  preview: read("erasure.preview")
    .input(z.object({ selection, isQuick: z.boolean().default(false) }))
    .mutation(({ input }) => erasures.preview(input)),
  /** The audit log is kept for ever, so it gets no names of objects: a key may be personal. */
  run: change(
    "erasure.run",
    z.object({ selection, reason: reasonInput, previewId: identifierInput.optional() }),
    (input) => ({ subject: "erasure", reason: input.reason, detail: { selection: Object.keys(input.selection)[0] } }),
  ).mutation(async ({ ctx, input }) => {
    const erasure = await erasures.run(input, ctx.actor);
    const asked = erasure.state === "awaiting-approval" ? ", if a second person approves" : "";
    ctx.summarise(`${erasure.title}${asked} (erasure ${erasure.id})`);
    return erasure;
  }),
});
