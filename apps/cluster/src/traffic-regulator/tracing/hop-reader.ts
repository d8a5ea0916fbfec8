/** Reads a request's hops from the core with the query that the manager sends for the console's request page. */
import type { SendEffect, TrafficRegulator } from "@redoubt/protocol";
import type { ReadLogMessage, RequestId, RequestTraceSeen, ToConfigurationManager } from "@redoubt/shared";

/** No server has this name, so the core's answers to it can be told from those to the manager. */
export const HOP_READER = { component: "configuration-manager", server: "hop-reader" } as const;
/** Answers wait for the journal, which may hang. */
const OPEN_MAX = 4_096;

/** `take` may never be called. */
export type ReadHops = (requestId: RequestId, take: (trace: RequestTraceSeen | undefined) => void) => void;

export class HopReader {
  readonly #core: Pick<TrafficRegulator, "describe">;
  readonly #ask: (message: ReadLogMessage) => void;
  readonly #open = new Map<string, Parameters<ReadHops>[1]>();
  #last = 0;

  /** @param ask passes the message to the core as coming from {@link HOP_READER} */
  constructor(core: Pick<TrafficRegulator, "describe">, ask: (message: ReadLogMessage) => void) {
    this.#core = core;
    this.#ask = ask;
  }

  readonly read: ReadHops = (requestId, take) => {
    const log = this.#core.describe(requestId)?.log;
    if (log === undefined || this.#open.size >= OPEN_MAX) return take(undefined);
    const query = String(++this.#last);
    this.#open.set(query, take);
    this.#ask({ kind: "readLog", query, log, requestId, limit: 1 });
  };

  /** False if the message is for a server. */
  take({ to, message }: SendEffect): boolean {
    if (to !== HOP_READER.server) return false;
    const { query, entries } = message as Extract<ToConfigurationManager, { kind: "logPage" }>;
    const take = this.#open.get(query);
    this.#open.delete(query);
    take?.(entries[0]?.trace as RequestTraceSeen | undefined);
    return true;
  }
}
