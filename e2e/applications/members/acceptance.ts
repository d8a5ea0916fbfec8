import { defineAcceptance, jsonEqual, must } from "@redoubt/application";
import type contract from "./contract.ts";

export default defineAcceptance<typeof contract>({
  $policies: {
    user: {
      read: ({ value, user }) => value.id === user,
      create: true,
      delete: ({ value, user }) => value.id === user,
    },
    note: "open",
  },
  register: {
    refusals: { taken: ({ data }) => data.existing !== null },
    accept: must("user-stored", ({ after, input, newId }) =>
      jsonEqual(after.get(`user/${newId()}`), { id: newId(), email: input.email }),
    ),
    reply: ({ newId }) => ({ id: newId() }),
  },
  login: {
    refusals: { "invalid-login": ({ data }) => data.found === null },
    reply: ({ data }) => ({ id: data.found?.id ?? "" }),
  },
  me: { reply: ({ user }) => ({ id: user ?? "" }) },
  "change-password": {
    accept: must("no-object-touched", ({ touched }) => touched.length === 0),
    reply: ({ user }) => ({ id: user ?? "" }),
  },
  leave: { accept: must("user-deleted", ({ after, user }) => after.get(`user/${user}`) === null), reply: () => ({}) },
  "save-note": {
    accept: must("note-stored", ({ after, input, user }) =>
      jsonEqual(after.get(`note/${user}`), { text: input.text, pinDigest: input.pin }),
    ),
    reply: () => ({}),
  },
  "open-note": { reply: ({ data: { note }, input }) => ({ text: note?.pinDigest === input.pin ? note.text : null }) },
});
