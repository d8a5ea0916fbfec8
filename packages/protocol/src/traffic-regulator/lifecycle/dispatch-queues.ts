/**
 * Paces dispatches, so that requests which arrive while a server is busy reach it together and form one batch
 * (docs/internals/protocol.md §3). A request for an idle server leaves at the end of its step.
 */
import { type DispatchOrder, type Epoch, LIMITS, type ServerName, sizeOfPin } from "@redoubt/shared";
import { type BaseContext, sendTo } from "../context.ts";
import type { Attempt } from "../logs/index.ts";

/**
 * A dispatch holds up the next until its first reply, but at most for this multiple of the recent response time,
 * so that slow handlers do not leave workers idle.
 */
const WAIT_SHARE = 1.5;
const WAIT_MIN_MS = 5;
const WAIT_MAX_MS = 200;
/** The weight of a new response time in the mean. */
const MEAN_SHARE = 1 / 8;
/** Characters of input in one dispatch. A character takes up to three bytes of its frame. */
const CHARACTERS_MAX = 256 * 1024;

interface ServerQueue {
  orders: DispatchOrder[];
  characters: number;
  /** The testers of the queued orders. They stay the same, because a batch has one set of testers. */
  testers: { readonly epoch: Epoch; readonly servers: readonly ServerName[] } | undefined;
  /** The last dispatch; undefined once one of its requests has ended. */
  last: { readonly orders: readonly DispatchOrder[]; readonly waitUntil: number } | undefined;
  responseMs: number;
}

const dueAt = ({ last }: ServerQueue): number => last?.waitUntil ?? Number.NEGATIVE_INFINITY;

type Context = Pick<BaseContext, "step" | "traffic">;

export class DispatchQueues {
  /** Execution servers are certified, so the cluster's size bounds the map. */
  readonly #queues = new Map<ServerName, ServerQueue>();

  #of(server: ServerName): ServerQueue {
    let queue = this.#queues.get(server);
    if (!queue) {
      queue = { orders: [], characters: 0, testers: undefined, last: undefined, responseMs: 0 };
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

  /** An attempt has ended. If it was in the last dispatch, the next need not wait. */
  ended({ server, dispatch, startedAt }: Attempt, now: number): void {
    const queue = this.#of(server);
    queue.responseMs += (Math.min(now - startedAt, WAIT_MAX_MS / WAIT_SHARE) - queue.responseMs) * MEAN_SHARE;
    if (dispatch && queue.last?.orders.includes(dispatch)) queue.last = undefined;
  }

  /** Call at the end of every step. */
  flush(regulator: Context): void {
    for (const [server, queue] of this.#queues)
      if (queue.orders.length > 0 && regulator.step.now >= dueAt(queue)) this.#send(regulator, server, queue);
  }

  #send(regulator: Context, server: ServerName, queue: ServerQueue): void {
    sendTo(regulator, "execution-server", server, { kind: "dispatch", orders: queue.orders });
    const { now } = regulator.step;
    const waitMs = Math.min(WAIT_MAX_MS, Math.max(WAIT_MIN_MS, WAIT_SHARE * queue.responseMs));
    queue.last = { orders: queue.orders, waitUntil: now + waitMs };
    queue.orders = [];
    queue.characters = 0;
    queue.testers = undefined;
  }

  get wakeAt(): number {
    let at = Number.POSITIVE_INFINITY;
    for (const queue of this.#queues.values()) if (queue.orders.length > 0) at = Math.min(at, dueAt(queue));
    return at;
  }
}
