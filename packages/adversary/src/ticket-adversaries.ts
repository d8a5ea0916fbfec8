/**
 * Compromised execution servers that use an invalid ticket: forged, old, another server's, or in another client's name
 * (drills A23, A24, A26, A27, A39). They send the honest changes as well as the forged ones.
 */
import { composeReply, digestInput, digestText } from "@redoubt/protocol";
import {
  type AnyMessage,
  type Batch,
  type ChangeRecord,
  canonicalJson,
  parseStored,
  REPAIR_OPERATION,
  REPAIR_PRINCIPAL,
  type RequestId,
  type ServerName,
  type Ticket,
  type TicketBody,
} from "@redoubt/shared";
import { anyOf, chance, type SeededAdversaryFactory, type SeededAdversaryTools } from "./adversary.ts";
import { altered, anyEntry, changeOf, Decisions, isApplicationChange, replacing } from "./batches.ts";

const REMEMBERED_MAX = 256;

const withBody = (record: ChangeRecord, body: Partial<TicketBody>): ChangeRecord => ({
  ...record,
  ticket: { ...record.ticket, body: { ...record.ticket.body, ...body } },
});

/** Shares every incoming ticket with the conspiracy. */
const overhearing =
  (tools: SeededAdversaryTools) =>
  (_from: ServerName, message: AnyMessage): readonly AnyMessage[] => {
    if (message.kind === "dispatch") for (const { ticket } of message.orders) tools.conspiracy.overhear(ticket);
    return [message];
  };

/** Sends some batches a second time with one forged entry, before or after the honest one, the same to every member. */
const adding =
  (
    id: string,
    title: string,
    share: number,
    forge: (tools: SeededAdversaryTools, record: ChangeRecord) => ChangeRecord | undefined,
  ): SeededAdversaryFactory =>
  (tools) => {
    const decisions = new Decisions<{ readonly forged: Batch | undefined; readonly isFirst: boolean }>();
    const decide = (batch: Batch) => {
      const entry = anyEntry(tools, batch);
      const forged = chance(tools, share) ? forge(tools, entry) : undefined;
      return { forged: forged && replacing(tools.hasher, batch, entry, forged), isFirst: chance(tools, 0.5) };
    };
    return {
      id,
      title,
      bendArrival: overhearing(tools),
      bendMessage(_to, message): readonly AnyMessage[] {
        if (!isApplicationChange(message)) return [message];
        const { forged, isFirst } = decisions.of(message.batch[0], () => decide(message.batch));
        if (!forged) return [message];
        const other = changeOf(forged);
        return isFirst ? [other, message] : [message, other];
      },
    };
  };

/** Fabricates results for requests that it was never assigned, and reports other servers' requests as failed. */
export const fabricatedReplies: SeededAdversaryFactory = (tools) => {
  const inner = adding("A23", "results of requests never dispatched to it", 0.2, ({ hasher, random }, record) =>
    withBody(record, { requestId: digestText(hasher, "fabricated", `${random()}`) as string as RequestId }),
  )(tools);
  return {
    ...inner,
    bendMessage(to, message): readonly AnyMessage[] {
      const foreign = anyOf(
        tools,
        tools.conspiracy.tickets(() => true),
      );
      if (foreign && isApplicationChange(message) && chance(tools, 0.05)) {
        const { requestId, attempt } = foreign.body;
        const reason = anyOf(tools, ["crash", "timeout", "refused", "stale"] as const) ?? "crash";
        tools.send("traffic-regulator-1", "traffic-regulator", {
          kind: "executionFailed",
          requestId,
          attempt,
          reason,
          detail: "invented",
          alsoInside: [],
        });
      }
      return inner.bendMessage?.(to, message) ?? [message];
    },
  };
};

/** Replays old changes, and sends new contents under its own old tickets. */
export const replayOldTickets: SeededAdversaryFactory = (tools) => {
  const old: Batch[] = [];
  return {
    id: "A24",
    title: "old changes and old tickets used again",
    bendMessage(_to, message): readonly AnyMessage[] {
      if (!isApplicationChange(message)) return [message];
      const { batch } = message;
      const again = chance(tools, 0.3) ? anyOf(tools, old) : undefined;
      if (old.length < REMEMBERED_MAX && old.at(-1)?.[0].ticket !== batch[0].ticket) old.push(batch);
      if (!again) return [message];
      if (chance(tools, 0.4)) return [message, changeOf(again)];
      // Reuse an old ticket for a new entry: with the honest entry's content, or with other content.
      const [entry, former] = [anyEntry(tools, batch), anyEntry(tools, again)];
      const { serial, links } = entry;
      const forged = chance(tools, 0.5) ? { ...entry, ticket: former.ticket } : { ...altered(former), serial, links };
      const renewed = changeOf(replacing(tools.hasher, batch, entry, forged));
      return chance(tools, 0.5) ? [message, renewed] : [renewed, message];
    },
  };
};

/** Uses another server's ticket, leaked by an accomplice, unchanged or with its own name substituted. */
export const foreignTickets = (self: ServerName): SeededAdversaryFactory =>
  adding("A26", "another execution server's ticket", 0.3, (tools, record) => {
    const foreign = anyOf(
      tools,
      tools.conspiracy.tickets(({ body }: Ticket) => body.executionServer !== self && body.operation !== "genesis"),
    );
    if (!foreign) return undefined;
    const stolen = { ...record, ticket: foreign };
    return chance(tools, 0.5) ? stolen : withBody(stolen, { executionServer: self });
  });

/** Its own ticket in the name of another client, or for another client's request. */
export const forgedRequestIds: SeededAdversaryFactory = adding(
  "A27",
  "a change under another client's request id",
  0.3,
  (tools, record) => {
    const own = record.ticket.body;
    const victim = anyOf(
      tools,
      tools.conspiracy.tickets(({ body }: Ticket) => body.principal !== own.principal && body.operation !== "genesis"),
    );
    if (!victim) return undefined;
    const { requestId, principal } = victim.body;
    return withBody(record, chance(tools, 0.5) ? { requestId } : { requestId, principal });
  },
);

/** Passes altered writes off as a repair, which no acceptance test of the application would see. */
export const forgedRepairs: SeededAdversaryFactory = adding(
  "A39",
  "a repair that no administrator authorised",
  0.5,
  ({ hasher }, record) => {
    if (record.writes.length === 0) return undefined;
    const forged = altered(record);
    const writes = forged.writes.map(({ object, bytes }) => {
      const { schemaVersion: schema, text } = parseStored(bytes);
      return { object, before: null, schema, value: JSON.parse(text) as unknown };
    });
    const input = canonicalJson({ repair: 1, writes });
    const reply = composeReply(200, canonicalJson({ written: writes.length }));
    const body = { operation: REPAIR_OPERATION, principal: REPAIR_PRINCIPAL, inputDigest: digestInput(hasher, input) };
    return withBody({ ...forged, input, reply }, body);
  },
);
