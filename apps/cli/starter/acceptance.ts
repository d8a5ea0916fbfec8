/**
 * The trusted code: who may do what, what each operation changes, and its reply. Several servers run it for every
 * request, so it may import only @redoubt/application, zod and its own helper files.
 */
import { conserves, defineAcceptance } from "@redoubt/application";
import type contract from "./contract.ts";

export default defineAcceptance<typeof contract>({
  $policies: {
    user: { read: ({ value, user }) => value.id === user, create: true },
    wallet: {
      read: ({ value, user }) => value.owner === user,
      create: ({ value, user }) => value.owner === user && value.credits === 0,
      // Anybody may pay into a wallet, but only its owner may spend from it.
      change: ({ before, after, changed, user }) =>
        changed.join() === "credits" && (before.owner === user || after.credits > before.credits),
    },
  },
  $across: { credits: conserves("wallet", (wallet: { credits: number }) => wallet.credits) },
  register: {
    change: ({ input, newId }) => ({ [`user/${newId()}`]: { id: newId(), email: input.email } }),
    reply: ({ newId }) => ({ id: newId() }),
  },
  login: { reply: ({ data }) => data.found },
  open: {
    change: ({ input: { name }, user }) => ({ [`wallet/${name}`]: { name, owner: user, credits: 0 } }),
    reply: ({ input, after }) => after.getOrThrow(`wallet/${input.name}`),
  },
  list: { reply: ({ data }) => ({ wallets: data.mine }) },
  transfer: {
    refusals: {
      "same-wallet": ({ input }) => input.from === input.to,
      overdrawn: ({ input, data }) => data.source.credits - input.amount < -100,
    },
    change: ({ input: { from, to, amount }, data: { source, target } }) => ({
      [`wallet/${from}`]: { ...source, credits: source.credits - amount },
      [`wallet/${to}`]: { ...target, credits: target.credits + amount },
    }),
    reply: ({ input, after }) => after.getOrThrow(`wallet/${input.from}`),
  },
});
