import { defineAcceptance, resultsIn } from "@redoubt/application";
import type contract from "./contract.ts";

export default defineAcceptance<typeof contract>({
  put: {
    accept: resultsIn(({ input }) => Object.fromEntries(input.items.map((item) => [`item/${item.id}`, item]))),
    reply: () => null,
  },
  remove: { accept: resultsIn(({ input }) => ({ [`item/${input.id}`]: null })), reply: () => null },
});
