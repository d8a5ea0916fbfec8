import { expect, test } from "vitest";
import { changeLister } from "./build-calls.ts";

test("a list that takes a master 30 s is answered, and the next pass fails over quickly again", async () => {
  const page = { markerVersion: 1, slot: 9, objects: [] };
  const list = changeLister({ state: { askAny: async (_, timeoutMs = 0) => (timeoutMs > 30_000 ? page : undefined) } });
  const answers = [];
  for (const since of [5, 5, 5, 5, 9])
    answers.push(
      await list({
        kind: "list",
        query: { kind: "changed", prefix: "a/", since, after: "", limit: 9, markerVersion: 1 },
      }),
    );
  expect(answers).toEqual([undefined, undefined, page, page, undefined]);
});
