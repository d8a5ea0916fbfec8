/** Generated requests cannot guess a code, so `redoubt app attack` starts from this sequence. */
import type { Scenarios } from "@redoubt/application/test";
import type contract from "./contract.ts";

const ada = { email: "ada@example.org", password: "correct horse" };

export default {
  async "a user verifies the address, resets the password and leaves"(run) {
    const caller = { user: (await run("register", ada)).newId };
    await run("verify", { code: (await run("send-verification", {}, caller)).code });
    const { code } = await run("forgot-password", { email: ada.email });
    await run("reset-password", { code, password: "battery staple" });
    await run("login", { ...ada, password: "battery staple" });
    await run("change-email", { email: "lovelace@example.org" }, caller);
    for (const operation of ["me", "logout", "logout-everywhere", "leave"] as const) await run(operation, {}, caller);
  },
} satisfies Scenarios<typeof contract>;
