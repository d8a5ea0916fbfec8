/**
 * Proposes membership changes (docs/internals/protocol.md §10). It records the journal identity that a replica reports, admits a
 * replica after a complete matching scrub, and opens a new epoch with the same holder when an epoch's members differ
 * from those that `membership.ts` computes.
 *
 * Changes happen one at a time: an admission waits until all epochs are settled. An eviction does not wait.
 */
import type { ServerName } from "@redoubt/shared";
import { MASTER_TIMES, type MasterContext } from "../context.ts";
import { IDENTITY_MAX, assignVoterIds } from "../metadata/membership.ts";
import type { EpochTerms } from "../metadata/metadata-state.ts";
import type { CompletedPass } from "./checksum-audit.ts";
import type { EpochRequests } from "./epoch-requests.ts";

export class MembershipKeeper {
  readonly #context: MasterContext;
  readonly #requests: EpochRequests;
  /** The identity that each replica last reported. Senders are certified, so the cluster's size bounds the map. */
  readonly #claims = new Map<ServerName, string>();
  readonly #proposedAt = new Map<string, number>();
  /** Pending work, cached after each relevant decision because it is checked in every step. */
  #unknown: readonly ServerName[] = [];
  #mismatched: EpochTerms | undefined;

  constructor(context: MasterContext, requests: EpochRequests) {
    this.#context = context;
    this.#requests = requests;
  }

  /** Recorded on every master, so that the next primary can propose it. */
  claimed(server: ServerName, identity: string): void {
    if (identity === "" || identity.length > IDENTITY_MAX || this.#claims.get(server) === identity) return;
    this.#claims.set(server, identity);
    this.review();
  }

  clear(): void {
    this.#proposedAt.clear();
    this.review();
  }

  /** Recomputes the pending work after a relevant decision. */
  review(): void {
    const { standings } = this.#context.state;
    this.#unknown = [...this.#claims.keys()].filter((it) => standings.get(it)?.identity !== this.#claims.get(it));
    this.#mismatched = this.#findMismatchedVoter();
  }

  get isWaiting(): boolean {
    return this.#unknown.length > 0 || this.#mismatched !== undefined;
  }

  /** Proposes to admit a replica that is not a member but has completed a matching scrub. */
  whole(server: ServerName, { identity, appliedThrough }: CompletedPass): void {
    const { state } = this.#context;
    const standing = state.standings.get(server);
    if (standing?.identity !== identity || standing.state === "whole" || state.openEpochs.size > 0) return;
    const terms = this.#terms().filter(({ wanted }) => wanted.members.includes(server));
    // It must have applied every earlier settlement, including the survivors.
    if (terms.length === 0 || terms.some(({ epoch }) => epoch > appliedThrough)) return;
    if (this.#lag(appliedThrough) > MASTER_TIMES.joinerLagSlotsMax || !this.#requests.mayCause(server)) return;
    this.#propose(`admit ${server}`, () => this.#context.propose({ kind: "admit", server, identity }));
  }

  #lag(appliedThrough: number): number {
    return this.#context.applied - appliedThrough;
  }

  /** Every {@link MASTER_TIMES.maintenanceMs} on the primary. */
  run(): void {
    for (const server of this.#unknown) {
      const identity = this.#claims.get(server) ?? "";
      this.#propose(`identify ${server}`, () => this.#context.propose({ kind: "identify", server, identity }));
    }
    const terms = this.#mismatched;
    if (terms) this.#propose(`epoch ${terms.epoch}`, () => this.#requests.reopen(terms));
  }

  #propose(name: string, propose: () => void): void {
    const { now } = this.#context;
    if (now < (this.#proposedAt.get(name) ?? Number.NEGATIVE_INFINITY) + MASTER_TIMES.commandResendMs) return;
    this.#proposedAt.set(name, now);
    propose();
  }

  #terms(): EpochTerms[] {
    return [...new Set(this.#context.state.clusters.map(({ opened }) => opened))].filter(({ epoch }) => epoch > 0);
  }

  /** The first epoch whose members would be chosen differently now. Epochs are changed one at a time. */
  #findMismatchedVoter(): EpochTerms | undefined {
    const { state } = this.#context;
    return this.#terms().find((terms) => {
      const clusters = state.clusters.flatMap(({ opened }, cluster) => (opened === terms ? [cluster] : []));
      const seats = assignVoterIds(state, clusters, terms.wanted);
      if (!seats || seats.members.join() === terms.members.join()) return false;
      const isStrikingOff = terms.members.some((member) => !seats.members.includes(member));
      return isStrikingOff || !state.openEpochs.has(terms.epoch);
    });
  }
}
