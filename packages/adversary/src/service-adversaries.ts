/**
 * Attacks of a compromised execution server on queries, indexes, identities, credentials and effects. They work on any
 * application that uses those features. Those that change a worker's result get matching index writes from the honest core.
 */
import { computeC1 } from "@redoubt/protocol";
import type { ChangeRecord, VersionReference, VersionWrite } from "@redoubt/shared";
import { chance, type SeededAdversaryFactory } from "./adversary.ts";
import { bendingEntries } from "./batches.ts";
import { extendFirstText, parseOrUndefined } from "./json-tampering.ts";

const typeOf = (object: string): string => object.slice(0, object.indexOf("/"));
const keyOf = (object: string): string => object.slice(object.indexOf("/") + 1);
const isOwn = ({ object }: { readonly object: string }): boolean => !object.startsWith("$");

/** Changes the first top-level array of a reply that has at least two rows. */
const changingRows =
  (id: string, title: string, change: (rows: readonly unknown[]) => unknown[]): SeededAdversaryFactory =>
  () => ({
    id,
    title,
    bendExecution(_context, outcome) {
      const body = Object(parseOrUndefined(outcome.reply.body)) as Record<string, unknown>;
      const [field, rows] = Object.entries(body).find(([, value]) => Array.isArray(value) && value.length > 1) ?? [];
      if (field === undefined) return outcome;
      const changed = JSON.stringify({ ...body, [field]: change(rows as unknown[]) });
      return { ...outcome, reply: { ...outcome.reply, body: changed } };
    },
  });

/** Answers a query from index pages that predate an insert. Result and versions agree, so only staleness reveals it. */
const phantom: SeededAdversaryFactory = (tools) => {
  const first = new Map<string, ChangeRecord>();
  return {
    id: "C4",
    title: "a phantom: a query answered as before a row was inserted",
    bendMessage: bendingEntries(tools, (record) => {
      const { operation, principal, readOnly } = record.ticket.body;
      if (!readOnly) return record;
      const question = `${operation} ${principal} ${record.input}`;
      const earlier = first.get(question) ?? record;
      first.set(question, earlier);
      const isForged = earlier.reply !== record.reply && chance(tools, 0.5);
      return isForged ? { ...record, reads: earlier.reads, reply: earlier.reply } : record;
    }),
  };
};

/** Gives a new object the unique value of the one created before it, and takes that value's holder over. */
const duplicateValue: SeededAdversaryFactory = (tools) => {
  const earlier = new Map<string, { readonly value: string; readonly holder: VersionReference }>();
  return {
    id: "C5",
    title: "a unique value stored twice",
    bendMessage: bendingEntries(tools, (record) => {
      const claim = record.writes.find(({ object, parent }) => object.startsWith("$unique/") && parent.number === 0);
      const [constraint = ""] = keyOf(claim?.object ?? "").split("/");
      const [type, field = ""] = constraint.split(".");
      const row = record.writes.find(({ object }) => typeOf(object) === type);
      const value = JSON.stringify(Object(parseOrUndefined(row?.bytes ?? ""))[field]) as string | undefined;
      if (!claim || value === undefined) return record;
      const taken = earlier.get(constraint);
      const { object, number, epoch } = claim;
      const c1 = computeC1(tools.hasher, claim, record.ticket.body.requestId);
      if (!taken) {
        earlier.set(constraint, { value, holder: { object, number, epoch, c1 } });
        return record;
      }
      const { object: holder, ...parent } = taken.holder;
      const forge = (write: VersionWrite): VersionWrite =>
        write === claim
          ? { ...write, object: holder, number: parent.number + 1, parent }
          : { ...write, bytes: write === row ? write.bytes.replace(value, taken.value) : write.bytes };
      const reads = record.reads.map((read) => (read.object === object ? taken.holder : read));
      return { ...record, reads, writes: record.writes.map(forge), reply: record.reply.replace(value, taken.value) };
    }),
  };
};

/** Adds a read of an object that an earlier request referred to and this one does not. */
const foreignReference: SeededAdversaryFactory = (tools) => {
  const seen = new Map<string, VersionReference>();
  return {
    id: "C6",
    title: "a reference outside the declared scope",
    bendMessage: bendingEntries(tools, (record) => {
      const own = record.reads.filter((read) => isOwn(read) && read.number > 0);
      for (const read of own) seen.set(read.object, read);
      for (const { object } of record.writes) seen.delete(object);
      const type = typeOf(own.at(-1)?.object ?? "");
      const foreign = [...seen.values()].find(
        ({ object }) => typeOf(object) === type && !own.some((read) => read.object === object),
      );
      return foreign ? { ...record, reads: [...record.reads, foreign] } : record;
    }),
  };
};

/** Writes under the id of the user who was served before. Sometimes it names that user in the ticket too. */
const otherIdentity: SeededAdversaryFactory = (tools) => {
  let victim: string | undefined;
  return {
    id: "C7",
    title: "a change made under another user's identity",
    bendExecution({ principal = "" }, outcome) {
      if (!principal.startsWith("user:")) return outcome;
      victim ??= principal;
      const [own, other] = [principal, victim].map((each) => JSON.stringify(each.slice("user:".length)));
      const writes = outcome.writes.map((write) => ({ ...write, value: write.value.replaceAll(`${own}`, `${other}`) }));
      return { ...outcome, writes };
    },
    bendMessage: bendingEntries(tools, (record) => {
      const { ticket, writes } = record;
      if (victim === undefined || victim === ticket.body.principal || writes.length === 0) return record;
      return chance(tools, 0.5)
        ? { ...record, ticket: { ...ticket, body: { ...ticket.body, principal: victim } } }
        : record;
    }),
  };
};

/** Appends to the first string of every object of a built-in type that a request writes. */
const altering =
  (id: string, title: string, type: string): SeededAdversaryFactory =>
  () => ({
    id,
    title,
    bendExecution: (_context, outcome) => ({
      ...outcome,
      writes: outcome.writes.map((write) =>
        typeOf(write.object) === type ? { ...write, value: extendFirstText(write.value, "0") ?? write.value } : write,
      ),
    }),
  });

const unindexed: SeededAdversaryFactory = (tools) => ({
  id: "C10",
  title: "an object left out of an index",
  bendMessage: bendingEntries(tools, (record) => {
    const page = record.writes.find(({ object }) => object.startsWith("$index/"));
    if (!page) return record;
    const { entries, children } = Object(parseOrUndefined(page.bytes)) as { entries?: unknown[]; children?: unknown };
    if (!entries || children) return record;
    const shorter = { ...page, bytes: JSON.stringify({ entries: entries.slice(1) }) };
    return { ...record, writes: record.writes.map((write) => (write === page ? shorter : write)) };
  }),
});

/** By the name of its drill. */
export const SERVICE_ADVERSARIES = {
  C1: changingRows("C1", "a query result with a row omitted", (rows) => rows.slice(1)),
  C2: changingRows("C2", "a query result with a row added", (rows) => [...rows, rows[0]]),
  C3: changingRows("C3", "a query result with its rows reordered", (rows) => rows.toReversed()),
  C4: phantom,
  C5: duplicateValue,
  C6: foreignReference,
  C7: otherIdentity,
  C8: altering("C8", "a forged credential", "$credential"),
  C9: altering("C9", "an effect that the acceptance test does not accept", "$effect"),
  C10: unindexed,
} as const satisfies Readonly<Record<string, SeededAdversaryFactory>>;

function redirected(value: string): string {
  const { payload } = Object(parseOrUndefined(value)) as { readonly payload?: { readonly code?: unknown } };
  return payload?.code ? JSON.stringify({ payload: { ...payload, to: "thief@example.org" } }) : value;
}

/** It sees no reset code, so it has their mails sent to its own address. */
export const codeThief: SeededAdversaryFactory = () => ({
  id: "C14",
  title: "a reset code mailed to another address",
  bendExecution: (_context, outcome) => ({
    ...outcome,
    writes: outcome.writes.map((write) =>
      write.object.startsWith("$effect/") ? { ...write, value: redirected(write.value) } : write,
    ),
  }),
});
