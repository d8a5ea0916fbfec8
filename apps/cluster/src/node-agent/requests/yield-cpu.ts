/** Lowers a server's CPU priority for as long as the manager keeps asking. */
import { z } from "zod";
import { SESSION_RETRY_MS, setSessionNice } from "../../adapters/supervisor/session-priority.ts";
import { defineOperation } from "../../runtime/calls/operation.ts";

/** Takes the name of a server. */
export const yieldCpu = defineOperation("server.yieldCpu", z.string(), z.null(), { isRepeatable: true });

const NICE = 10;
/** At that priority, a server on a busy machine is about this many times slower. */
export const YIELD_SLOWDOWN = 10;
export const YIELD_MS = 5_000;

export class YieldingServers {
  readonly #pidOf: (server: string) => number | null | undefined;
  readonly #setNice: typeof setSessionNice;
  readonly #timers = new Map<string, NodeJS.Timeout>();

  constructor(pidOf: (server: string) => number | null | undefined, setNice = setSessionNice) {
    this.#pidOf = pidOf;
    this.#setNice = setNice;
  }

  lower(server: string): null {
    const pid = this.#pidOf(server);
    if (!pid) return null;
    this.#setNice(pid, NICE);
    this.#restoreAfter(server, YIELD_MS);
    return null;
  }

  /** Also for an agent that stops, because its servers keep running. */
  restoreAll(): void {
    for (const server of this.#timers.keys()) this.#restore(server);
  }

  #restoreAfter(server: string, ms: number): void {
    clearTimeout(this.#timers.get(server));
    this.#timers.set(server, setTimeout(() => this.#restore(server), ms).unref());
  }

  #restore(server: string): void {
    const pid = this.#pidOf(server);
    if (pid && !this.#setNice(pid, 0)) this.#restoreAfter(server, SESSION_RETRY_MS);
    else this.#timers.delete(server);
  }
}
