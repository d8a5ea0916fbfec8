/** The bank's acceptance tests, weakened by one typical omission per operation. */
import { all, conserves, must, onlyChanges } from "../../authoring/combinators.ts";
import type { AcceptanceView } from "../../authoring/views.ts";

interface Account {
  readonly checking: number;
  readonly savings: number;
}

const money = ({ checking, savings }: Account): readonly number[] => [checking, savings];
const field = (value: unknown, name: string): unknown => (value as Readonly<Record<string, unknown>> | null)?.[name];

type Routines = Readonly<Record<string, { readonly accept?: unknown; readonly refusals?: unknown }>>;

/** Derived from the bank's real acceptance tests. */
export const weakened = (acceptance: Routines): Routines => ({
  ...acceptance,
  /** Checks only the reply. */
  deposit: {
    ...acceptance.deposit,
    accept: must(
      "reply-matches",
      ({ input, reply }: AcceptanceView) => field(reply.body, "amount") === field(input, "amount"),
    ),
  },
  /** No sum check, so money can be created. */
  transfer: {
    ...acceptance.transfer,
    accept: onlyChanges({ "account/{from}": ["checking"], "account/{to}": ["checking"] }),
  },
  /** Allows the whole checking balance to be moved to savings. */
  "write-check": {
    ...acceptance["write-check"],
    accept: all(
      conserves<Account, AcceptanceView>("account", money, ({ input }) => -Number(field(input, "amount"))),
      onlyChanges({ "account/{customer}": ["checking", "savings"] }),
      must("checking-first", ({ input, before, after }: AcceptanceView) => {
        const object = `account/${String(field(input, "customer"))}` as const;
        const [earlier, later] = [before.get(object), after.get(object)];
        return field(later, "savings") === field(earlier, "savings") || field(later, "checking") === 0;
      }),
    ),
  },
  /** Accepts every refusal. */
  amalgamate: {
    ...acceptance.amalgamate,
    refusals: {
      ...(acceptance.amalgamate?.refusals as object),
      "same-account": () => true,
      "balance-limit": () => true,
    },
  },
});
