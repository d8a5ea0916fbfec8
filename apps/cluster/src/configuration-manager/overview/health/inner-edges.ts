/** Rates on the topology's edges that do not touch the regulator. The receiving servers count them in their health reports. */
import { type Component, componentOf, type TrafficCounters } from "@redoubt/shared";
import type { Increase } from "./counter-increases.ts";

type Edge = TrafficCounters["edges"][number];

/** An idle server reports every two seconds. */
const FRESH_MS = 4_500;

const EDGES: readonly (Pick<Edge, "from" | "to"> & { readonly counters: Partial<Record<Component, string>> })[] = [
  { from: "execution-server", to: "state-replica", counters: { "state-replica": "received.execution-server" } },
  {
    from: "state-replica",
    to: "acceptance-test-server",
    // In the optimized profile the test runs inside the replica's process, so no message is sent.
    counters: { "state-replica": "tests", "acceptance-test-server": "received.state-replica" },
  },
  { from: "state-replica", to: "state-master", counters: { "state-master": "received.state-replica" } },
];

export class InnerEdges {
  readonly #totals = EDGES.map(() => 0);
  readonly #rates = new Map<string, { readonly at: number; readonly perSecond: readonly number[] }>();

  take(server: string, increase: Increase, now: number): void {
    const component = componentOf(server);
    const counts = EDGES.map(({ counters }) => {
      const counter = component && counters[component];
      return counter ? increase.of(counter) : 0;
    });
    for (const [index, count] of counts.entries()) this.#totals[index] = (this.#totals[index] ?? 0) + count;
    this.#rates.set(server, { at: now, perSecond: counts.map((count) => count / Math.max(1, increase.seconds)) });
  }

  current(now: number): Edge[] {
    for (const [server, { at }] of this.#rates) if (now - at > FRESH_MS) this.#rates.delete(server);
    return EDGES.map(({ from, to }, index) => ({
      from,
      to,
      total: this.#totals[index] ?? 0,
      ratePerSecond: [...this.#rates.values()].reduce((sum, { perSecond }) => sum + (perSecond[index] ?? 0), 0),
    }));
  }
}
