import { expect, test } from "vitest";
import { readChoice, writeChoice } from "./words.ts";

test("the URL selects the view, which defaults to the nodes over the last hour", () => {
  const choice = { component: "state-replica", range: "7d" } as const;
  expect(readChoice(new URLSearchParams(writeChoice(choice)))).toEqual(choice);
  const plain = readChoice(new URLSearchParams("of=<script>&range=1000y"));
  expect(plain).toEqual({ component: "node-agent", range: "1h" });
  expect(writeChoice(plain)).toBe("");
});
