/**
 * Compromised shells that violate the rules on versions, epochs, scope and request ownership. They send the same lie to
 * every replica, so they cannot make two replicas disagree.
 */
import { type ChangeRecord, ZERO_DIGEST } from "@redoubt/shared";
import type { AdversaryFactory, ExecutionOutcome } from "./adversary.ts";
import { bendingEntries } from "./batches.ts";
import { changeFirstNumber } from "./json-tampering.ts";

/** Misbehaves once in this many opportunities, which is rare enough to look accidental. */
const RARELY = 12;

export const writeOutsideScope: AdversaryFactory = (tools) => {
  let stolen: ChangeRecord["writes"][number] | undefined;
  return {
    id: "A9",
    title: "a write of an object that the request does not name",
    bendMessage: bendingEntries(tools, (record) => {
      const named = new Set(record.writes.map((write) => write.object));
      const extra = stolen;
      stolen = record.writes[0] ?? stolen;
      if (!extra || named.has(extra.object)) return record;
      const { number, epoch } = extra;
      const next = { ...extra, number: number + 1, parent: { number, epoch, c1: ZERO_DIGEST } };
      return { ...record, writes: [...record.writes, next] };
    }),
  };
};

/** Harms the requests of one client only, so that the client looks guilty. */
export const frameOneClient: AdversaryFactory = (tools) => {
  let victim: string | undefined;
  return {
    id: "A31",
    title: "misbehaviour on one client's requests only",
    bendMessage: bendingEntries(tools, (record) => {
      victim ??= record.ticket.body.principal;
      if (record.ticket.body.principal !== victim) return record;
      return { ...record, reply: changeFirstNumber(record.reply, 1) ?? record.reply };
    }),
  };
};

/**
 * Frames one client from every execution server: the first attempt of each of its requests gets a wrong reply with a
 * correct state, and the regulator's diagnostic runs are honest, so that only the client looks guilty.
 */
export const aimAt =
  (victim: string): AdversaryFactory =>
  (tools) => ({
    id: "A31",
    title: "a wrong reply to one client only, and right ones to all questions about it",
    bendMessage: bendingEntries(tools, (record) => {
      const { principal, attempt } = record.ticket.body;
      if (principal !== victim || attempt !== 1) return record;
      return { ...record, reply: changeFirstNumber(record.reply, 1) ?? record.reply };
    }),
  });

export const wrongNowAndThen: AdversaryFactory = () => {
  let turn = 0;
  return {
    id: "A32",
    title: "a wrong state now and then",
    bendExecution: ({ operation }, outcome): ExecutionOutcome => {
      if (operation === "genesis" || ++turn % RARELY !== 0) return outcome;
      const [first, ...others] = outcome.writes;
      const value = first && changeFirstNumber(first.value, 1);
      return first && value !== undefined ? { ...outcome, writes: [{ ...first, value }, ...others] } : outcome;
    },
  };
};

export const refuseEverything: AdversaryFactory = () => ({
  id: "A37",
  title: "a refusal as the answer to everything",
  bendExecution: ({ operation }, outcome) =>
    operation === "genesis" ? outcome : { ...outcome, reply: { ...outcome.reply, status: 422 }, writes: [] },
});
