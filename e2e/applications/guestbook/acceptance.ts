import { all, defineAcceptance, must, resultsIn } from "@redoubt/application";
import type contract from "./contract.ts";

export default defineAcceptance<typeof contract>({
  sign: {
    accept: all(
      resultsIn(({ before, input: { book, text } }) => ({
        [`book/${book}`]: [...(before.get(`book/${book}`) ?? []), text],
      })),
      must("counted", ({ after, input, reply }) => reply.body === after.get(`book/${input.book}`)?.length),
    ),
  },
});
