import { defineAcceptance, type PolicyViewOf } from "@redoubt/application";
import type contract from "./contract.ts";

const isOwn = ({ value, user }: PolicyViewOf<typeof contract, "patient">): boolean => value.id === user;
const reply = () => null;

export default defineAcceptance<typeof contract>({
  $policies: { patient: { read: isOwn, create: true, change: isOwn, delete: isOwn } },
  $effects: { letter: "open", referral: "open" },
  register: {
    change: ({ input: { email, name, city }, newId }) => ({
      [`patient/${newId()}`]: { id: newId(), email, name, city },
    }),
    reply: ({ newId }) => ({ id: newId() }),
  },
  login: { reply: ({ data }) => ({ id: data.found.id }) },
  enquire: { reply },
  me: { reply: ({ data }) => data.me },
  directory: { reply: ({ data }) => data.all.map(({ name }) => name) },
  rename: { change: ({ data: { me }, input }) => ({ [`patient/${me.id}`]: { ...me, name: input.text } }), reply },
  write: {
    change: ({ data, input }) => ({
      effects: [{ name: "letter", payload: { to: data.me.email, subject: "Letter", text: `${input.text}mail` } }],
    }),
    reply,
  },
  refer: {
    change: ({ input }) => ({ effects: [{ name: "referral", payload: { text: `${input.text}hook` } }] }),
    reply,
  },
  remark: {
    accept: ({ after, data: { me } }) => {
      const { email } = after.getOrThrow(`patient/${me.id}`);
      return email === me.email ? undefined : { check: "same-address", detail: `${me.email} became ${email}` };
    },
    reply: ({ input }) => `${input.text}reply`,
  },
  greet: { change: ({ data: { me } }) => ({ [`patient/${me.id}`]: me }), reply },
  leave: { change: ({ user }) => ({ [`patient/${user}`]: null }), reply: () => ({}) },
});
