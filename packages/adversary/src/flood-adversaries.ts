/**
 * Compromised execution servers that send too much: genuine-looking requests, and messages without any ticket of theirs
 * (drills A20, A21).
 */
import { digestText } from "@redoubt/protocol";
import type { AnyMessage, ChangeRecord, RequestId } from "@redoubt/shared";
import type { SeededAdversaryFactory } from "./adversary.ts";
import { anyEntry, besideBatches, changeOf, membersOf } from "./batches.ts";

/** Messages sent to each member per batch. */
const FLOOD = 400;
const FORGERIES = 24;

/** Repeats permitted fetches; each message is valid on its own. */
export const floodWithFetches: SeededAdversaryFactory = (tools) => ({
  id: "A20",
  title: "a flood of requests that each look right",
  bendMessage: besideBatches((batch) => {
    const record = anyEntry(tools, batch);
    const { ticket, input } = record;
    const objects = record.reads.map(({ object }) => object);
    tools.did?.("A20");
    for (let count = 0; count < FLOOD; count++)
      for (const member of membersOf(record))
        tools.send(member, "state-replica", { kind: "fetch", fetch: `again-${count}`, ticket, input, objects, at: [] });
  }),
});

/** Sends dozens of changes without a valid ticket. */
export const floodWithoutTickets: SeededAdversaryFactory = (tools) => {
  let forged = 0;
  const forge = (record: ChangeRecord): AnyMessage => {
    const requestId = digestText(tools.hasher, "flood", `${++forged}`) as string as RequestId;
    const { ticket } = record;
    const body = { ...ticket.body, requestId };
    return changeOf([{ ...record, ticket: { ...ticket, body } }]);
  };
  return {
    id: "A21",
    title: "a flood of changes without a ticket",
    bendMessage: besideBatches(([record]) => {
      tools.did?.("A21");
      for (let count = 0; count < FORGERIES; count++)
        for (const member of membersOf(record)) tools.send(member, "state-replica", forge(record));
    }),
  };
};
