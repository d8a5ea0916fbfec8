/** Lists, places and lifts holds. */
import { z } from "zod";
import { identifierInput, reasonInput } from "../../../api/inputs.ts";
import { change, read } from "../../../api/trpc.ts";
import type { Holds } from "./holds.ts";
import { describeNames, placeSchema } from "./placed.ts";

const liftSchema = z.strictObject({ id: identifierInput, reason: reasonInput });

export const holdProcedures = (holds: Holds) => ({
  list: read("metadata.read").query(() => holds.list()),
  place: change("retention.manage", placeSchema, (input) => ({
    subject: "holds",
    reason: input.reason,
    summary: `Place a hold on ${describeNames(input)}`,
  })).mutation(async ({ ctx, input }) => {
    const hold = await holds.place(input, ctx.actor);
    ctx.summarise(`Place hold ${hold.id} on ${hold.keeps}`);
    return hold;
  }),
  lift: change("retention.manage", liftSchema, ({ id, reason }) => ({
    subject: "holds",
    reason,
    summary: `Lift hold ${id}`,
  })).mutation(async ({ ctx, input }) => {
    const hold = await holds.lift(input.id, ctx.actor);
    ctx.summarise(`Lift hold ${hold.id} on ${hold.keeps}`);
    return hold;
  }),
});
