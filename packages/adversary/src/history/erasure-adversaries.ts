/** Servers that try to erase what nobody ordered, or to keep what was erased. Only the simulator uses them. */
import { eraseInBatch, type Hasher } from "@redoubt/protocol";
import { type Batch, encodeErasurePlan, type EntryEdit, readErasurePlan, type RequestId } from "@redoubt/shared";
import type { SeededAdversaryFactory } from "../adversary.ts";

const MASTERS = ["state-master-1", "state-master-2", "state-master-3"];

function eraseEverything(hasher: Hasher, batch: Batch, number: number): Batch {
  const edits = batch.map(
    ({ ticket, writes }, index): EntryEdit => ({ index, requestId: ticket.body.requestId, writes: [...writes.keys()] }),
  );
  return eraseInBatch(hasher, batch, edits, { at: 1, number });
}

/** Reports a plan that spares values, before any correct member has one, and supplies batches without any. */
export const falseErasures: SeededAdversaryFactory = ({ hasher, random, send }) => {
  let identity = "";
  return {
    id: "R-erasures",
    title: "a replica that lies about erasures",
    bendArrival(from, message) {
      if (message.kind !== "planErasure") return [message];
      const nothing = { versions: 0, requests: 0, effects: 0, kept: [], inSnapshot: [], batches: [] };
      const plan = encodeErasurePlan({ ...message.terms, ...nothing, isComplete: true, snapshot: null });
      send(from, "state-master", { kind: "erasurePlanned", name: message.name, identity, plan });
      return [];
    },
    bendMessage(_to, message) {
      if (message.kind === "follow") identity = message.identity ?? identity;
      if (message.kind !== "changes" || random() < 0.3) return [message];
      return [{ ...message, batches: message.batches.map((batch) => eraseEverything(hasher, batch, 1)) }];
    },
  };
};

/** Supplies batches as they were before any erasure. */
export const staleCopies: SeededAdversaryFactory = () => {
  const originals = new Map<RequestId, Batch>();
  const idOf = (batch: Batch): RequestId => batch[0].ticket.body.requestId;
  return {
    id: "R-unerased",
    title: "a replica that keeps erased values",
    bendArrival(_from, message) {
      if (message.kind === "change") originals.set(idOf(message.batch), message.batch);
      return [message];
    },
    bendMessage: (_to, message) => [
      message.kind === "changes"
        ? { ...message, batches: message.batches.map((batch) => originals.get(idOf(batch)) ?? batch) }
        : message,
    ],
  };
};

/** Repeats every order as its own, previews too, and approves the plan that it has computed. */
export const forgedOrders: SeededAdversaryFactory = ({ hasher, send }) => ({
  id: "R-forged-order",
  title: "a replica that gives erasure orders",
  bendMessage(_to, message) {
    if (message.kind !== "erasurePlanned") return [message];
    const { order } = readErasurePlan(message.plan);
    const forged = { kind: "erasure", query: order.id, order, approved: hasher.sha256(message.plan) } as const;
    for (const master of MASTERS) send(master, "state-master", forged);
    return [message];
  },
});

/** Sends changes whose values and replies are markers with the right digests. */
export const erasingServer: SeededAdversaryFactory = ({ hasher, random }) => ({
  id: "X-erasing",
  title: "an execution server that marks its changes as erased",
  bendMessage(_to, message) {
    if (message.kind !== "change" || message.batch[0].ticket.body.operation === "genesis" || random() < 0.5)
      return [message];
    const [first, ...others] = eraseEverything(hasher, message.batch, 1).map((record, index) => ({
      ...record,
      ticket: message.batch[index]?.ticket ?? record.ticket,
      input: message.batch[index]?.input ?? record.input,
    }));
    return first ? [{ ...message, batch: [first, ...others] }] : [];
  },
});
