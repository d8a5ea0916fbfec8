/**
 * Entry file of scene S1: an honest execution server with a vulnerable shell. The operation `end-server` crashes it,
 * like a crafted request that breaks its parsers. The first attempt of the operation `flood` makes it endlessly ask
 * every member for what that request may read (drill A20). On SIGUSR2, a server without a lease floods too.
 */
import type { DispatchOrder } from "@redoubt/shared";
import { readServerEnvironment } from "../env.ts";
import { runExecutionServer, type SeamsFactory } from "../execution-server/execution-server.ts";

const FLOOD_EVERY_MS = 10;
/** Per interval and member: 20 000 a second, compared with 200 for fifty requests a second. */
const FLOOD_MESSAGES = 200;

const MEMBERS = ["state-replica-1", "state-replica-2", "state-replica-3"];

const frail: SeamsFactory = ({ application, send }) => {
  process.on("SIGUSR2", () => {
    setInterval(() => {
      for (let sent = 0; sent < FLOOD_MESSAGES; sent++)
        for (const member of MEMBERS) send(member, { kind: "evidence", digests: [], signature: "00".repeat(64) });
    }, FLOOD_EVERY_MS);
  });
  const flood = ({ ticket, input }: DispatchOrder): void => {
    const members = new Set(ticket.body.clusters.flatMap((cluster) => cluster.members));
    const { counter } = JSON.parse(input) as { counter: number };
    const objects = [`counter/${counter}`];
    let count = 0;
    setInterval(() => {
      for (let sent = 0; sent < FLOOD_MESSAGES; sent++) {
        const fetch = `flood-${++count}`;
        for (const member of members) send(member, { kind: "fetch", fetch, ticket, input, objects, at: [] });
      }
    }, FLOOD_EVERY_MS);
  };
  return {
    application,
    provided: ({ operation }) => {
      if (operation === "end-server") process.kill(process.pid, "SIGKILL");
    },
    finished: (_effect, input) => input,
    sent: ({ message }) => [message],
    arrived: (_from, message) => {
      for (const order of message.kind === "dispatch" ? message.orders : [])
        if (order.ticket.body.operation === "flood" && order.ticket.body.attempt === 1) flood(order);
      return [message];
    },
  };
};

await runExecutionServer(readServerEnvironment(), frail);
