/**
 * Simulated execution servers that send too much, too slowly, or under another identity (drills A18, A20, A21, A28).
 * Floods have a budget per process, unlike in drills: the point is that they are refused and reported, not to load the
 * simulator.
 */
import { digestText } from "@redoubt/protocol";
import type { Answer, AnyMessage, Component, ServerName } from "@redoubt/shared";
import { anyOf, chance, type SeededAdversaryFactory } from "./adversary.ts";
import { anyEntry, changeOf, Decisions, isApplicationChange, mapBatch, membersOf } from "./batches.ts";

/** The total number of flood messages per process. */
const FLOOD_BUDGET = 120;
const BURST = 12;

/** Ignores some dispatches, and sends the changes of others slowly, one member at a time. */
export const hangAndDribble: SeededAdversaryFactory = (tools) => {
  const delays = new Decisions<number>();
  return {
    id: "A18",
    title: "requests that hang, changes that dribble out",
    bendArrival(_from, message): readonly AnyMessage[] {
      if (message.kind !== "dispatch") return [message];
      const orders = message.orders.filter(() => !chance(tools, 0.05));
      return [orders.length === message.orders.length ? message : { ...message, orders }];
    },
    bendMessage(to, message): readonly AnyMessage[] {
      if (!isApplicationChange(message)) return [message];
      const delayMs = delays.of(message.batch[0], () => (chance(tools, 0.15) ? 50 + tools.random() * 900 : 0));
      if (delayMs === 0) return [message];
      tools.later?.(delayMs * tools.random(), () => tools.send(to, "state-replica", message));
      return [];
    },
  };
};

/** Floods with genuine tickets and permitted objects: needless fetches, and changes with out-of-sequence serials. */
export const floodWithTicket: SeededAdversaryFactory = (tools) => {
  let left = FLOOD_BUDGET;
  const flooded = new Decisions<boolean>();
  return {
    id: "A20",
    title: "a flood of valid-looking messages",
    bendMessage(to, message): readonly AnyMessage[] {
      if (!isApplicationChange(message) || left <= 0) return [message];
      const { batch } = message;
      if (!flooded.of(batch[0], () => chance(tools, 0.2))) return [message];
      const { ticket, input, writes, reads } = anyEntry(tools, batch);
      const objects = [...new Set([...writes, ...reads].map(({ object }) => object))];
      for (let burst = 0; burst < BURST && left > 0; burst++, left--) {
        const fetch = { kind: "fetch", fetch: `flood-${left}`, ticket, input, objects, at: [] } as const;
        const ahead = changeOf(mapBatch(batch, (record) => ({ ...record, serial: record.serial + 1 + burst })));
        tools.send(to, "state-replica", chance(tools, 0.5) ? fetch : ahead);
      }
      return [message];
    },
  };
};

/** Floods with distinct requests for which it has no ticket. */
export const floodWithoutTicket: SeededAdversaryFactory = (tools) => {
  let left = FLOOD_BUDGET;
  return {
    id: "A21",
    title: "a flood of messages without a ticket",
    bendMessage(_to, message): readonly AnyMessage[] {
      if (!isApplicationChange(message) || left <= 0 || !chance(tools, 0.05)) return [message];
      const [record] = message.batch;
      for (let burst = 0; burst < BURST && left > 0; burst++, left--) {
        const requestId = digestText(tools.hasher, "unasked", `${tools.random()}`) as string;
        const body = { ...record.ticket.body, requestId: requestId as typeof record.ticket.body.requestId };
        const ticket = { body, entries: {} };
        const member = anyOf(tools, membersOf(record));
        if (member === undefined) break;
        tools.send(member, "state-replica", changeOf([{ ...record, ticket }]));
      }
      return [message];
    },
  };
};

/** Sends messages reserved for replicas, masters, the regulator or the manager. Links close on such a message. */
export const impersonate: SeededAdversaryFactory = (tools) => ({
  id: "A28",
  title: "messages of another component",
  bendMessage(_to, message): readonly AnyMessage[] {
    if (!isApplicationChange(message) || !chance(tools, 0.1)) return [message];
    const { body } = message.batch[0].ticket;
    const { requestId, attempt, home } = body;
    const digest = digestText(tools.hasher, "forged", requestId);
    const answer: Answer = {
      requestId,
      attempt,
      changeDigest: digest,
      replyDigest: digest,
      index: 0,
      notPassed: [],
      follows: [],
      durable: true,
      known: false,
      verdict: { kind: "pass" },
    };
    const clusters = [{ from: 0, to: 1 }];
    const roles: readonly (readonly [ServerName, Component, AnyMessage])[] = [
      ["traffic-regulator-1", "traffic-regulator", { kind: "answer", answers: [answer] }],
      ["state-master-1", "state-master", { kind: "close", requestId, home }],
      ["state-master-1", "state-master", { kind: "report", changes: [] }],
      [body.testers[0] ?? "state-replica-1", "state-replica", { kind: "fence", requestId, home }],
      [body.testers[0] ?? "state-replica-1", "state-replica", { kind: "promise", epoch: 2 ** 40, clusters }],
      ["execution-server-2", "execution-server", { kind: "refused", requestId, attempt, reason: "fenced" }],
    ];
    const role = anyOf(tools, roles);
    if (role) tools.send(...role);
    return [message];
  },
});
