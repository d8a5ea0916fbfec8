/** The requests that `redoubt app attack` cannot guess. */
import type { Scenarios } from "@redoubt/application/test";
import type contract from "./contract.ts";

export default {
  async "a shopper looks up an order, a manual and a gift card"(run) {
    const shopper = { principal: "shopper-1" };
    await run("view-order", { order: 1 }, shopper);
    await run("read-manual", { file: "kettle.txt" }, shopper);
    await run("gift-card-balance", { card: 1, pin: "4037" }, shopper);
  },
} satisfies Scenarios<typeof contract>;
