import type { Digest, ErasureMessage, ErasureStatusMessage } from "@redoubt/shared";
import { expect, test, vi } from "vitest";
import { ErasureLink } from "./erasure-link.ts";

const order = { id: "a", objects: [{ object: "user/1", through: 1 }], principals: [] };
const counts = { versions: 1, requests: 1, effects: 0 };
const planOf = (digest: string) => ({
  ...counts,
  digest: digest as Digest,
  requestIds: [],
  kept: [],
  isComplete: true,
});
const decided = (number: number, isComplete: boolean) => ({ ...counts, id: "a", number, slot: 9, at: 1, isComplete });

function linkTo(answer: (message: ErasureMessage) => Partial<ErasureStatusMessage>) {
  const sent: ErasureMessage[] = [];
  const link: ErasureLink = new ErasureLink({
    sendToMasters(message) {
      sent.push(message);
      link.take({ kind: "erasureStatus", query: message.query, last: null, ...answer(message) });
    },
    holders: () => [
      { server: "done", counters: { erasures: 2 } },
      { server: "behind", counters: { erasures: 1 } },
      { server: "down", counters: undefined },
    ],
  });
  return { link, sent };
}

test("each round of a large order is approved by itself, and a server that is down or behind has not confirmed", async () => {
  const { link, sent } = linkTo(({ approved }) => {
    if (approved === "second") return { last: decided(2, true) };
    return approved ? { last: decided(1, false), plan: planOf("second") } : { plan: planOf("first") };
  });
  const approve = vi.fn(async () => undefined);
  expect(await link.erase({ ...order, heldPrincipals: ["user:eve"] }, { approve })).toEqual(decided(2, true));
  expect(sent.map((each) => each.order.heldPrincipals)).toEqual([["user:eve"], undefined, undefined]);
  expect(approve).toHaveBeenCalledTimes(2);
  expect([link.confirmed(2), link.unconfirmed(2)]).toEqual([["done"], ["behind", "down"]]);
});

test("neither a preview nor a refused approval approves anything, and the masters' refusal is an error", async () => {
  const { link, sent } = linkTo(({ order: { id } }) => (id === "a" ? { plan: planOf("plan") } : { refusal: "newest" }));
  expect(await link.preview(order)).toMatchObject(counts);
  await expect(link.erase(order, { approve: () => Promise.reject(new Error("held")) })).rejects.toThrow("held");
  await expect(link.erase({ ...order, id: "b" })).rejects.toThrow("newest");
  expect(sent.map(({ approved }) => approved)).toEqual([undefined, undefined, undefined]);
});
