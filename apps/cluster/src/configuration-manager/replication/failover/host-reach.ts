/** Whether this manager hears from most hosts. Agents report to every manager, so a standby knows that too. */
import { majority, ObserverClock } from "@redoubt/protocol";
import type { PeerAddress } from "@redoubt/shared";

/** Shorter than the silence after which a node is down, so that a manager that is cut off resigns before it raises alerts. */
const SILENT_MS = 3_500;
const ASKED_EVERY_MS = 1_000;

export class HostReach {
  readonly #clock = new ObserverClock(ASKED_EVERY_MS);
  readonly #heardAt = new Map<string, number>();

  heard(node: string, nowMs: number): void {
    this.#heardAt.set(node, this.#clock.at(nowMs));
  }

  /** To be called about once a second. Nodes with the same address are one host. */
  isMajority(peers: readonly PeerAddress[], nowMs: number): boolean {
    const now = this.#clock.beat(nowMs);
    const agents = peers.filter(({ component }) => component === "node-agent");
    const heard = agents.filter(
      ({ server }) => now - (this.#heardAt.get(server) ?? Number.NEGATIVE_INFINITY) < SILENT_MS,
    );
    const hosts = (nodes: readonly PeerAddress[]): number => new Set(nodes.map(({ address }) => address)).size;
    return agents.length === 0 || hosts(heard) >= majority(hosts(agents));
  }
}
