/**
 * Every execution server executes some deposits twice: it sends a second batch with the same request, in sequence and
 * on the newest version, as if the request had arrived again. Only the stored record of the request prevents the
 * duplicate.
 */
import type { SeededAdversaryFactory } from "@redoubt/adversary";
import { computeC1, type Hasher, summarize } from "@redoubt/protocol";
import type { Batch, ChangeRecord } from "@redoubt/shared";
import { type Account, type BankInput, canonical } from "../../bank.ts";
import { CALM } from "../../runtime/network.ts";
import { namedClients, type WorldPlan } from "../../world-plan.ts";

const CHANCE = 0.3;

/** A second execution of a deposit that wrote the batch's newest version of its account, if there is such a deposit. */
export function depositedAgain(hasher: Hasher, batch: Batch): ChangeRecord | undefined {
  const lastWriterOf = (object: string | undefined): ChangeRecord | undefined =>
    batch.findLast(({ writes }) => writes.some((write) => write.object === object));
  const record = batch.find(
    (each) => each.ticket.body.operation === "deposit" && lastWriterOf(each.writes[0]?.object) === each,
  );
  const write = record?.writes[0];
  if (!record || !write) return undefined;
  const { object, number, epoch } = write;
  const before = JSON.parse(write.bytes) as Account;
  const { amount = 0 } = JSON.parse(record.input) as BankInput;
  const newest = { object, number, epoch, c1: computeC1(hasher, write, record.ticket.body.requestId) };
  const bytes = canonical({ balance: before.balance + amount, stamp: before.stamp });
  return {
    ...record,
    reads: [newest],
    writes: [{ object, number: number + 1, epoch, parent: newest, bytes }],
    reply: canonical({ status: 200, body: { seen: { [object]: before } } }),
  };
}

const doubling: SeededAdversaryFactory = ({ hasher, random }) => {
  const decided = new WeakMap<Batch, Batch | undefined>();
  const again = (batch: Batch): Batch | undefined => {
    const record = depositedAgain(hasher, batch);
    if (!record || random() >= CHANCE) return undefined;
    const follows = summarize(hasher, batch).digest;
    const links = record.links.map((link) => ({ ...link, predecessorSerial: record.serial, follows }));
    return [{ ...record, serial: record.serial + 1, links }];
  };
  return {
    id: "S-double",
    title: "one request executed twice",
    bendMessage(_to, message) {
      if (message.kind !== "change") return [message];
      if (!decided.has(message.batch)) decided.set(message.batch, again(message.batch));
      const second = decided.get(message.batch);
      return second ? [message, { ...message, batch: second }] : [message];
    },
  };
};

export function doubled(plan: WorldPlan): WorldPlan {
  return {
    ...plan,
    shape: { ...plan.shape, profile: "optimized", faultsTolerated: 1, replicas: 3 },
    clients: namedClients("honest", 4, 25),
    faults: { network: CALM, events: [] },
    behavioursOf: (server, life) => (server.startsWith("execution-server") && life % 2 === 1 ? [doubling] : []),
    faultyReplicas: new Set(),
    accomplices: new Set(),
  };
}
