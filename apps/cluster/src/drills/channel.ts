/** The drill's end of its channel to the manager: commands with their responses, and the event feed. */
import { setTimeout as pause } from "node:timers/promises";
import type { FeedEvent } from "@redoubt/shared";
import { z } from "zod";
import { appendMessage } from "../configuration-manager/incidents/drill-control/drill-ledger.ts";
import type {
  DrillAssignment,
  DrillOrder,
  FromDrill,
  ToDrill,
} from "../configuration-manager/incidents/drill-control/drill-orders.ts";

const POLL_MS = 10;
/** All waiters share one status, which is fetched from the manager at most this often. */
const STATUS_MS = 80;

/** Polls until there is a value; undefined after the timeout (ms). */
export async function until<Value>(
  limitMs: number,
  poll: () => Value | undefined | Promise<Value | undefined>,
): Promise<Value | undefined> {
  const limit = performance.now() + limitMs;
  for (;;) {
    const found = await poll();
    if (found !== undefined) return found;
    if (performance.now() > limit) return undefined;
    await pause(POLL_MS);
  }
}

/** What a drill reads of the cluster's status. */
const statusSchema = z.object({
  nodes: z.array(
    z.object({
      address: z.string(),
      servers: z.array(
        z.object({
          name: z.string(),
          component: z.string(),
          pid: z.number().nullable(),
          state: z.string(),
          role: z.string(),
        }),
      ),
    }),
  ),
  degrees: z.record(
    z.string(),
    z.object({
      wanted: z.number(),
      live: z.number(),
      faultsToleratedNow: z.number(),
      faultsToleratedByDesign: z.number(),
    }),
  ),
});

export type DrillStatus = z.infer<typeof statusSchema>;
export type DrillServer = DrillStatus["nodes"][number]["servers"][number];

export const serversOf = (status: DrillStatus, component: string): DrillServer[] =>
  status.nodes.flatMap(({ servers }) => servers).filter((server) => server.component === component);

export const isWhole = ({ degrees }: DrillStatus): boolean =>
  Object.values(degrees).every(({ wanted, live }) => live >= wanted);

interface Waiting {
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: Error) => void;
}

export class ManagerChannel {
  readonly #waiting = new Map<number, Waiting>();
  readonly #events: FeedEvent[] = [];
  readonly assignment: DrillAssignment;
  #orders = 0;
  #nextStatus: Promise<DrillStatus> | undefined;
  #statusAt = 0;
  #goesOnAlone = false;

  /** The process exits when the manager disconnects, unless the drill itself killed the manager. */
  constructor(assignment: DrillAssignment) {
    this.assignment = assignment;
    process.on("message", (message: ToDrill) => this.#take(message));
    process.once("disconnect", () => {
      if (!this.#goesOnAlone) process.exit(1);
    });
  }

  /** Lets the drill outlive the manager. It can send no commands then; the next manager cleans up and reads results. */
  goOnAlone(): void {
    this.#goesOnAlone = true;
  }

  get hasManager(): boolean {
    return process.connected;
  }

  /** Everything since the drill was started, oldest first. */
  get events(): readonly FeedEvent[] {
    return this.#events;
  }

  /** Rejects with the manager's reason if the command fails. */
  order(order: DrillOrder): Promise<unknown> {
    const id = ++this.#orders;
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { resolve, reject });
      this.#send({ kind: "order", id, order });
    });
  }

  /** The result is never older than this call. */
  status(): Promise<DrillStatus> {
    this.#nextStatus ??= pause(Math.max(0, this.#statusAt + STATUS_MS - performance.now())).then(async () => {
      this.#nextStatus = undefined;
      this.#statusAt = performance.now();
      return statusSchema.parse(await this.order({ kind: "status" }));
    });
    return this.#nextStatus;
  }

  /** Resolves when the message is sent, or saved for the next manager. */
  tell(word: Exclude<FromDrill, { kind: "order" }>): Promise<void> {
    const { data, drillId } = this.assignment;
    appendMessage(data, drillId, word);
    if (!this.hasManager) return Promise.resolve();
    return new Promise((said) => {
      process.send?.(word, undefined, undefined, () => said());
    });
  }

  #send(message: FromDrill): void {
    if (!process.send) throw new Error("a drill is started by the configuration manager, not by hand");
    if (!this.hasManager) throw new Error("the configuration manager has exited");
    process.send(message);
  }

  #take(message: ToDrill): void {
    if (message.kind === "event") {
      this.#events.push(message.event);
      return;
    }
    const waiting = this.#waiting.get(message.id);
    this.#waiting.delete(message.id);
    if (message.ok) waiting?.resolve(message.value);
    else waiting?.reject(new Error(message.error));
  }
}
