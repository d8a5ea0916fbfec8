import { all, defineAcceptance, emits, jsonEqual, must, type ViewOf } from "@redoubt/application";
import type contract from "./contract.ts";

type Orders = typeof contract;
type Placing = ViewOf<Orders, "place">;

const placed = all<Placing>(
  must("new-order", ({ input, after, reply }) => {
    const isNew = jsonEqual(after.get(`order/${input.order}`), { reminders: 0, remindedBy: null });
    return isNew && reply.body.order === input.order;
  }),
  emits(({ input: { order, email, remindInMs }, now }) => [
    { name: "receipt", payload: { to: email, subject: `Order ${order}`, text: "Thank you." } },
    { name: "placed", payload: { order } },
    { name: "reminder", payload: { order }, at: now + remindInMs },
  ]),
);

export default defineAcceptance<Orders>({
  place: { accept: placed },
  "place-wrongly": { accept: placed },
  remind: {
    accept: must("counted-once", ({ input, before, after, principal }) => {
      const reminders = (before.get(`order/${input.order}`)?.reminders ?? 0) + 1;
      return jsonEqual(after.get(`order/${input.order}`), { reminders, remindedBy: principal });
    }),
  },
  show: {
    accept: must("reply-matches", ({ input, before, reply }) =>
      jsonEqual(reply.body, before.get(`order/${input.order}`)),
    ),
  },
});
