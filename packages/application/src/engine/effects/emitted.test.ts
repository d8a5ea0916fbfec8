import { canonicalJson } from "@redoubt/shared";
import { expect, it } from "vitest";
import { factsOfTicket } from "../../model/names/request-facts.ts";
import { objectsOfEffect, withEffectsInOrder } from "./emitted.ts";

const ticket = { principal: "ada", now: 5, seed: "seed" };
const writesAt = (positions: number[]) =>
  positions
    .flatMap((position, payload) =>
      objectsOfEffect({ name: "hook", payload, at: 5 }, position, "do", factsOfTicket(ticket)),
    )
    .map(({ object, value }) => ({ object, before: null, after: canonicalJson(value) }));

it.each([
  [[0, 1], []],
  [
    [1, 0],
    [1, 0],
  ],
  [[0, 4], [4]],
])("moves a past change's effects from %j to the first positions", (positions, left) => {
  const request = { ...ticket, operation: "do", applicationVersion: "", input: "{}", reply: "" };
  const { reads, writes } = withEffectsInOrder({ ...request, reads: [], writes: writesAt(positions) });
  expect(writes).toEqual(writesAt([0, 1]));
  expect(reads).toEqual(writesAt(left).map(({ object }) => ({ object, bytes: null })));
});
