/**
 * Regulator failover (ADR 0026): tracks which regulator has the clients' address, and replaces it. The successor's copy
 * of the logs lacks the newest records. The former primary is dead or, worse than in a real cluster, keeps running for
 * a while.
 */
import type { Decision, ServerName } from "@redoubt/shared";
import type { SeededRandom } from "../random.ts";
import type { Host } from "../runtime/host.ts";

const LACKING_MAX = 40;

/** The fate of the former primary: killed, alive and unaware, or permanently lost with its disk. */
export type Former = "killed" | "unaware" | "gone";

export interface FailoverDependencies {
  readonly hosts: ReadonlyMap<ServerName, Host>;
  readonly start: (host: Host) => void;
  readonly later: (delayMs: number, run: () => void) => void;
  readonly count: (kind: string) => void;
}

export class RegulatorFailover {
  /** The regulator that clients and the manager contact. */
  primary: ServerName = "traffic-regulator-1";
  readonly #world: FailoverDependencies;
  readonly #random: SeededRandom;
  /** Epoch of the newest lease. */
  #lease = 0;
  #former: Host | undefined;
  readonly #gone = new Set<ServerName>();
  /** Called when the newest successor gets the lease. */
  #onLease: (() => void) | undefined;
  /** Lease that the next process of a server replaces. */
  readonly #replaces = new Map<ServerName, number>();

  constructor(world: FailoverDependencies, random: SeededRandom) {
    this.#world = world;
    this.#random = random;
  }

  /** The regulator that gets a client's next request. */
  of({ staysWithFormer }: { readonly staysWithFormer: boolean }): Host | undefined {
    return staysWithFormer && this.#former?.running ? this.#former : this.#world.hosts.get(this.primary);
  }

  /** Every regulator without the clients' address is a standby. */
  isStandby({ component, server }: Host): boolean {
    return component === "traffic-regulator" && (server !== this.primary || this.#gone.has(server));
  }

  /** Inputs delivered before its journal is replayed. */
  firstInputs({ server }: Host): { readonly kind: string }[] {
    const epoch = this.#replaces.get(server);
    this.#replaces.delete(server);
    return epoch === undefined ? [] : [{ kind: "succeed", epoch, records: 0 } as { readonly kind: string }];
  }

  noteDecision(decision: Decision): void {
    if (decision.kind !== "primary" || decision.epoch <= this.#lease) return;
    this.#lease = decision.epoch;
    if (decision.server !== this.primary) return;
    this.#onLease?.();
    this.#onLease = undefined;
  }

  takeOver(former: Former, onLease?: () => void): void {
    const { hosts, count, later, start } = this.#world;
    const before = hosts.get(this.primary);
    const next = [...hosts.values()].find((host) => host.component === "traffic-regulator" && host !== before);
    if (!before || !next || this.#gone.has(next.server)) return;
    if (next.running) next.crash("killed");
    const { records } = before.disk;
    next.disk.copy(records.slice(0, Math.max(0, records.length - this.#random.below(LACKING_MAX))));
    count(`takeovers:${former}`);
    if (former !== "unaware" && before.running) before.crash("killed");
    if (former === "gone") this.#gone.add(before.server);
    this.#former = before;
    this.#onLease = onLease;
    this.primary = next.server;
    this.#replaces.set(next.server, this.#lease);
    const { life } = next;
    later(this.#random.between(1, 30), () => {
      if (!next.running && next.life === life && next.server === this.primary) start(next);
    });
  }

  /** The process exits, as the real one does. If it was refused the lease, the address returns to the lease holder. */
  passedOver(host: Host, { server }: { readonly server: ServerName }): void {
    this.#world.count("passedOver");
    host.crash("killed");
    if (host.server !== this.primary) return;
    this.primary = server;
    const holder = this.#world.hosts.get(server);
    if (holder && !holder.running) this.#world.start(holder);
  }
}
