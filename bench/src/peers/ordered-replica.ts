/** One of the replicas of ordered-group.ts; the first is the leader. Arguments: bundle, its number, the group's secret and ports. */
import { hash } from "node:crypto";
import { contractOf } from "./http-service.ts";
import { OrderedLinks, type OrderedMessage, type OrderedRequest } from "./ordered-link.ts";
import { loadHandlers } from "./unprotected-execution.ts";

const [bundle = "", selfText = "0", secret = "", ...ports] = process.argv.slice(2);
const self = Number(selfText);
const client = ports.length - 1;
const faults = (client - 1) / 3;
const others = ports.flatMap((_, peer) => (peer === self || peer === client ? [] : [peer]));

const contract = contractOf(bundle);
const execute = await loadHandlers(bundle, contract);
const state = new Map<string, unknown>(contract.genesis.map(({ object, value }) => [object, value]));

/** What is known of one batch. Votes are digests by who sent them: only those for the ordered batch count. */
interface Slot {
  readonly votes: Record<"prepare" | "commit", Map<number, string>>;
  order?: { readonly digest: string; readonly requests: readonly OrderedRequest[] };
  isPrepared: boolean;
}
const slots = new Map<number, Slot>();
let proposed = 0;
let executed = 0;
let isExecuting = false;
let batch: OrderedRequest[] = [];

const slotOf = (number: number): Slot => {
  const slot = slots.get(number) ?? { votes: { prepare: new Map(), commit: new Map() }, isPrepared: false };
  slots.set(number, slot);
  return slot;
};
const votesFor = ({ order, votes }: Slot, kind: "prepare" | "commit"): number =>
  [...votes[kind].values()].filter((digest) => digest === order?.digest).length;

const links = new OrderedLinks({ self, ports: ports.map(Number), secret }, (from, message) => receive(from, message));

function receive(from: number, message: OrderedMessage): void {
  if (message.kind === "request" && self === 0 && from === client) {
    const { id, operation, input } = message;
    if (batch.push({ id, operation, input }) === 1) setImmediate(propose);
  } else if (message.kind === "order" && from === 0 && message.slot > executed) {
    const { slot, digest, requests } = message;
    if (slotOf(slot).order || digest !== hash("sha256", JSON.stringify(requests))) return;
    slotOf(slot).order = { digest, requests };
    vote("prepare", slot, digest);
  } else if ((message.kind === "prepare" || message.kind === "commit") && message.slot > executed) {
    slotOf(message.slot).votes[message.kind].set(from, message.digest);
    advance(message.slot);
  }
}

function propose(): void {
  const requests = batch;
  batch = [];
  const slot = ++proposed;
  const digest = hash("sha256", JSON.stringify(requests));
  slotOf(slot).order = { digest, requests };
  links.sendAll(others, { kind: "order", slot, digest, requests });
  vote("prepare", slot, digest);
}

function vote(kind: "prepare" | "commit", slot: number, digest: string): void {
  slotOf(slot).votes[kind].set(self, digest);
  links.sendAll(others, { kind, slot, digest });
  advance(slot);
}

function advance(number: number): void {
  const slot = slotOf(number);
  if (!slot.order) return;
  if (!slot.isPrepared && votesFor(slot, "prepare") > 2 * faults) {
    slot.isPrepared = true;
    vote("commit", number, slot.order.digest);
  }
  void executeCommitted();
}

/** In order, one request after the other: replicas that ran several at once would come to different states. */
async function executeCommitted(): Promise<void> {
  if (isExecuting) return;
  isExecuting = true;
  for (;;) {
    const slot = slots.get(executed + 1);
    if (!slot?.order || !slot.isPrepared || votesFor(slot, "commit") <= 2 * faults) break;
    for (const { id, operation, input } of slot.order.requests) {
      const { reply, writes } = await execute(operation, input, state);
      for (const [object, value] of writes) state.set(object, value);
      links.send(client, { kind: "reply", id, ...reply });
    }
    executed++;
    slots.delete(executed);
  }
  isExecuting = false;
}

await links.open();
