/** Collects the orders for each execution server, so that they reach it together and form one batch (docs/internals/protocol.md §3). */
import { type DispatchOrder, type Epoch, LIMITS, type ServerName, sizeOfPin } from "@redoubt/shared";
import { type BaseContext, sendTo } from "../context.ts";
import type { Attempt } from "../logs/index.ts";
import { Pace } from "./pace.ts";

/** Characters of input in one dispatch. A character takes up to three bytes of its frame. */
const CHARACTERS_MAX = 256 * 1024;

interface ServerQueue {
  orders: DispatchOrder[];
  characters: number;
  /** The testers of the queued orders. They stay the same, because a batch has one set of testers. */
  testers: { readonly epoch: Epoch; readonly servers: readonly ServerName[] } | undefined;
  /** The orders of the last dispatch, until one of its requests has ended. */
  last: readonly DispatchOrder[] | undefined;
  readonly pace: Pace;
}

type Context = Pick<BaseContext, "step" | "traffic">;

export class DispatchQueues {
  /** Execution servers are certified, so the cluster's size bounds the map. */
  readonly #queues = new Map<ServerName, ServerQueue>();

  #of(server: ServerName): ServerQueue {
    let queue = this.#queues.get(server);
    if (!queue) {
      queue = { orders: [], characters: 0, testers: undefined, last: undefined, pace: new Pace() };
      this.#queues.set(server, queue);
    }
    return queue;
  }

  /** The testers for the next order to this server; `choose` is asked once for each dispatch. */
  testers(server: ServerName, epoch: Epoch, choose: () => readonly ServerName[]): readonly ServerName[] {
    const queue = this.#of(server);
    if (queue.testers?.epoch !== epoch) queue.testers = { epoch, servers: choose() };
    return queue.testers.servers;
  }

  add(regulator: Context, server: ServerName, order: DispatchOrder): void {
    const queue = this.#of(server);
    queue.orders.push(order);
    queue.characters += order.input.length + sizeOfPin(order.ticket.body.pin);
    if (queue.orders.length >= LIMITS.batchEntriesMax || queue.characters >= CHARACTERS_MAX)
      this.#send(regulator, server, queue);
  }

  /** The first attempt of the last dispatch that ends counts as its answer. */
  ended({ server, dispatch, startedAt }: Attempt, now: number): void {
    const queue = this.#of(server);
    queue.pace.took(now - startedAt);
    if (!dispatch || !queue.last?.includes(dispatch)) return;
    queue.pace.answered(queue.orders.length, now);
    queue.last = undefined;
  }

  /** Call at the end of every step. */
  flush(regulator: Context): void {
    for (const [server, queue] of this.#queues)
      if (regulator.step.now >= queue.pace.dueAt(queue.orders.length)) this.#send(regulator, server, queue);
  }

  #send(regulator: Context, server: ServerName, queue: ServerQueue): void {
    sendTo(regulator, "execution-server", server, { kind: "dispatch", orders: queue.orders });
    queue.pace.sent(queue.orders.length, regulator.step.now);
    queue.last = queue.orders;
    queue.orders = [];
    queue.characters = 0;
    queue.testers = undefined;
  }

  get wakeAt(): number {
    let at = Number.POSITIVE_INFINITY;
    for (const { pace, orders } of this.#queues.values()) at = Math.min(at, pace.dueAt(orders.length));
    return at;
  }
}
