/** An application with two common mistakes: a list that grows without bound, and a handler that forgets a missing object. */
import { defineContract } from "@redoubt/application";
import { z } from "zod";

const book = z.string().regex(/^[a-z]{1,20}$/);

export default defineContract({
  name: "guestbook",
  title: "Guestbook",
  version: 1,
  objects: { book: { key: "{book}", schema: z.array(z.string()) } },
  operations: {
    sign: {
      title: "Sign {book}",
      input: z.strictObject({ book, text: z.string().max(100_000) }),
      output: z.int(),
      access: [{ object: "book/{book}", mode: "write" }],
    },
  },
  genesis: [
    { object: "book/large", value: [] },
    { object: "book/small", value: [] },
  ],
});
