/** Sequences of requests that `redoubt app attack` cannot guess. It attacks each of their steps. */
import type { Scenarios } from "@redoubt/application/test";
import type contract from "./contract.ts";

export default {
  async "credits go there and back"(run) {
    await run("open", { name: "ada" }, { user: "ada" });
    await run("open", { name: "bob" }, { user: "bob" });
    await run("transfer", { from: "ada", to: "bob", amount: 30 }, { user: "ada" });
    await run("transfer", { from: "bob", to: "ada", amount: 10 }, { user: "bob" });
  },
} satisfies Scenarios<typeof contract>;
