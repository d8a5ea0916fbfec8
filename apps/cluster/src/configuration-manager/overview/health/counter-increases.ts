/** Turns the totals in successive health reports into increases, across restarts of servers and of this manager. */
import type { ServerHealthMessage } from "@redoubt/shared";
import { startedAtOf } from "../../../runtime/incarnation.ts";

export type Totals = Pick<ServerHealthMessage, "server" | "incarnation" | "counters">;

export interface Increase {
  readonly seconds: number;
  readonly of: (counter: string) => number;
}

/** A faulty replica may report any number. */
const INCREASE_MAX = 10_000_000;

export class CounterIncreases {
  readonly #startedAt: number;
  readonly #last = new Map<string, Totals & { readonly at: number }>();

  constructor(startedAt: number) {
    this.#startedAt = startedAt;
  }

  /** Undefined for the first report of a process older than this manager: the previous manager counted its totals. */
  take({ server, incarnation, counters }: Totals, now: number): Increase | undefined {
    const known = this.#last.get(server);
    this.#last.set(server, { server, incarnation, counters, at: now });
    const processStart = startedAtOf(incarnation) ?? 0;
    const isSame = known?.incarnation === incarnation;
    if (!isSame && processStart < this.#startedAt) return undefined;
    const before: Totals["counters"] = isSame ? known.counters : {};
    return {
      seconds: (now - (isSame ? known.at : processStart)) / 1_000,
      of: (name) => Math.min(INCREASE_MAX, Math.max(0, Math.round((counters[name] ?? 0) - (before[name] ?? 0)))),
    };
  }
}
