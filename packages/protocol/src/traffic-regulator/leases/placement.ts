/**
 * The table of lease holders, epochs and replicas per object cluster, derived only from the masters' decisions
 * (docs/internals/protocol.md §2, §4). A domain is the set of clusters that share one epoch number; they open and settle
 * together.
 */
import {
  type ClusterRange,
  type Epoch,
  OBJECT_CLUSTERS,
  type ObjectClusterNumber,
  type ServerName,
  type TicketCluster,
} from "@redoubt/shared";
import { ALL_CLUSTERS, eachCluster, toRanges } from "../../ranges.ts";
import type { DomainRecord } from "../types.ts";

export interface Domain {
  readonly epoch: Epoch;
  readonly holder: ServerName;
  readonly members: readonly ServerName[];
  readonly faultsTolerated: number;
  /** The members wanted for this epoch. Some may not have joined yet, and some current members may be leaving. */
  readonly wanted?: readonly ServerName[];
  settled: boolean;
  /** The chain of its epoch is that of its lowest cluster. Tickets share this list, which has that one element. */
  chain: readonly TicketCluster[];
  /** Monotonic time at which this regulator learned of it. */
  readonly since: number;
}

/** Before the first epoch everything belongs to nobody. */
const NOWHERE: Domain = { epoch: 0, holder: "", members: [], faultsTolerated: 0, settled: true, chain: [], since: 0 };

export class PlacementTable {
  readonly #domainOf: Domain[] = Array.from({ length: OBJECT_CLUSTERS }, () => NOWHERE);
  #domains: Domain[] = [NOWHERE];

  domainOf(cluster: ObjectClusterNumber): Domain {
    return this.#domainOf[cluster] ?? NOWHERE;
  }

  get domains(): readonly Domain[] {
    return this.#domains;
  }

  /** Returns the domains that lost clusters to the new epoch. */
  open(
    decision: Omit<DomainRecord, "settled" | "clusters"> & { readonly clusters: readonly ClusterRange[] },
    now: number,
  ): Domain[] {
    const { epoch, holder, members, faultsTolerated, clusters, wanted = members } = decision;
    const domain: Domain = { epoch, holder, members, faultsTolerated, wanted, settled: false, chain: [], since: now };
    const replaced = new Set<Domain>();
    for (const cluster of eachCluster(clusters)) {
      const before = this.domainOf(cluster);
      if (before.epoch >= epoch) continue;
      replaced.add(before);
      this.#domainOf[cluster] = domain;
    }
    this.#domains = [...new Set(this.#domainOf)];
    for (const each of this.#domains)
      if (each !== NOWHERE)
        each.chain = [{ cluster: this.#domainOf.indexOf(each), epoch: each.epoch, members: each.members }];
    return [...replaced];
  }

  settle(epoch: Epoch, clusters: readonly ClusterRange[]): void {
    for (const cluster of eachCluster(clusters)) {
      const domain = this.domainOf(cluster);
      if (domain.epoch === epoch) domain.settled = true;
    }
  }

  rangesOf(domain: Domain): ClusterRange[] {
    const clusters: number[] = [];
    for (const cluster of eachCluster(ALL_CLUSTERS)) if (this.#domainOf[cluster] === domain) clusters.push(cluster);
    return toRanges(clusters);
  }

  export(): DomainRecord[] {
    return this.#domains.map((domain) => {
      const { epoch, holder, members, faultsTolerated, wanted = members, settled } = domain;
      return { epoch, holder, members, faultsTolerated, wanted, settled, clusters: this.rangesOf(domain) };
    });
  }

  restore(records: readonly DomainRecord[], now: number): void {
    const ascending = [...records].sort((left, right) => left.epoch - right.epoch);
    for (const record of ascending) {
      this.open(record, now);
      if (record.settled) this.settle(record.epoch, record.clusters);
    }
  }
}

export const chainClusterOf = ({ chain }: Domain): ObjectClusterNumber => chain[0]?.cluster ?? 0;
