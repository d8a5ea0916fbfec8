import { all, defineAcceptance, emits, resultsIn } from "@redoubt/application";
import type contract from "./contract.ts";
import { release } from "./release.ts";
import { credited, needsNotice, opened, reminderTime, UNITS } from "./rules.ts";

export { upgrades } from "./rules.ts";

const reply = () => ({});
const unknown = ({ data }: { data: object }): boolean => Object.values(data).includes(null);
const logout: object = release.version > 1 ? { logout: { reply } } : {};

export default defineAcceptance<typeof contract>({
  $policies: { user: "open" },
  open: { reply, accept: resultsIn(({ input }) => ({ [`account/${input.id}`]: opened(input) })) },
  deposit: {
    reply,
    refusals: { unknown },
    accept: resultsIn(({ input, data }) => ({ [`account/${input.id}`]: credited(data.account, input.amount) })),
  },
  transfer: {
    reply,
    refusals: { unknown, funds: ({ input, data }) => (data.account?.balance ?? 0) < input.amount * UNITS },
    accept: resultsIn(({ input: { id, to, amount }, data }) => ({
      [`account/${id}`]: credited(data.account, -amount),
      [`account/${to}`]: credited(data.target, amount),
    })),
  },
  pay: {
    reply,
    refusals: { unknown },
    accept: all(
      resultsIn(() => ({})),
      emits(({ input, data }) => [
        ...(needsNotice(data.account) ? [{ name: "notice" as const, payload: { id: input.id } }] : []),
        { name: "charge", payload: input },
      ]),
    ),
  },
  charged: {
    reply,
    refusals: { unknown },
    accept: resultsIn(({ input: { request, response }, data }) => ({
      [`account/${request.id}`]: credited(data.account, response ? request.amount : 0),
    })),
  },
  received: {
    reply,
    refusals: { unknown },
    accept: resultsIn(({ input, data }) => ({ [`account/${input.to}`]: credited(data.account, input.amount) })),
  },
  "set-terms": { reply, accept: resultsIn(({ input }) => ({ "terms/all": input })) },
  subscribe: {
    reply,
    accept: all(
      resultsIn(() => ({})),
      emits(({ now, data }) => [{ name: "reminder", payload: {}, at: reminderTime(now, data.terms) }]),
    ),
  },
  remind: { reply, accept: resultsIn(() => ({})) },
  invoice: {
    reply: ({ newId }) => ({ id: newId() }),
    accept: resultsIn(({ newId }) => ({ [`invoice/${newId()}`]: { fee: release.version } })),
  },
  settle: {
    reply,
    refusals: { unknown },
    accept: resultsIn(({ input, data }) => ({
      [`account/${input.id}`]: credited(data.account, -(data.bill?.fee ?? 0)),
    })),
  },
  report: {
    refusals: { unknown: ({ data }) => data.account === null },
    reply: ({ data: { account, owner, members, ranked } }) => ({
      balance: (account?.balance ?? 0) / UNITS,
      owner: owner?.id ?? null,
      members: members.map(({ id }) => id),
      count: members.count,
      sum: members.sums.balance / UNITS,
      ranked: ranked.map(({ balance }) => balance / UNITS),
    }),
  },
  register: {
    reply,
    accept: resultsIn(({ input, newId }) => ({ [`user/${newId()}`]: { id: newId(), name: input.name } })),
  },
  login: { reply, refusals: { denied: unknown } },
  password: { reply, accept: resultsIn(() => ({})) },
  rename: {
    change: ({ input, data }) => ({ [`user/${data.user?.id}`]: { id: data.user?.id ?? "", name: input.name } }),
    reply: ({ data }) => ({ id: data.user?.id ?? "" }),
  },
  session: { reply },
  ...logout,
});
