/**
 * Takes an opened epoch to its settlement. The primary collects enough promises from the old epoch's replicas, pauses
 * new verifications, waits for those in flight, classifies the pending changes and proposes the result. A new primary
 * restarts this for every open epoch, and the replicas resend their lists.
 */
import {
  assert,
  type ClusterRange,
  type Digest,
  type Epoch,
  type ObjectClusterNumber,
  type PromisedMessage,
  type ServerName,
} from "@redoubt/shared";
import { eachCluster } from "../../ranges.ts";
import type { MasterChange } from "../commands.ts";
import { MASTER_TIMES, type MasterContext } from "../context.ts";
import { isEvicted, isOfMember } from "../metadata/membership.ts";
import {
  clusterRecord,
  type EpochTerms,
  isDecided,
  isInSettledEpochs,
  type OpenEpoch,
  repeatedIn,
} from "../metadata/metadata-state.ts";
import { unreleasedIn } from "../metadata/shortcut.ts";
import { PromisedPages } from "./promised-pages.ts";
import { classify, type SettledCluster, type Settlement, settledCluster } from "./settlement.ts";
import { checkList } from "./settlement-list.ts";

interface Round {
  readonly open: OpenEpoch;
  /** Members of the ending epoch in any of the clusters. */
  readonly members: readonly ServerName[];
  readonly lists: Map<ServerName, readonly MasterChange[]>;
  readonly faulty: Set<ServerName>;
  /** Leaving members that the manager has found down. Without a list they count as evicted. */
  failed: readonly ServerName[];
  readonly pages: PromisedPages;
  askedAt: number;
  /** The batches that too few members hold to keep them, and too few lack to abort them, and when to have them relayed. */
  undecided: readonly Digest[];
  relayAt: number;
  /** Something changed since the last classification. */
  isDirty: boolean;
  /** Set while verifications are paused. */
  heldSince: number | undefined;
  proposedAt: number;
}

/** Limit on aborted changes named in one decision, to fit a frame. Anything not listed as a survivor is aborted too. */
const ABORTED_NAMES_MAX = 2048;

/** How long to wait for verifications in flight. After that, only the slot check of `settle` protects them. */
const DRAIN_MS = 1000;

/** By then, a regulator that knows what it has released has told the masters. */
const RELAY_AFTER_MS = 800;
const RELAYED_MAX = 64;

export class SettlementDriver {
  readonly #context: MasterContext;
  readonly #hasInFlight: (clusters: readonly ClusterRange[]) => boolean;
  readonly #rounds = new Map<Epoch, Round>();

  constructor(context: MasterContext, hasInFlight: (clusters: readonly ClusterRange[]) => boolean) {
    this.#context = context;
    this.#hasInFlight = hasInFlight;
  }

  get isWaiting(): boolean {
    return this.#rounds.size > 0;
  }

  clear(): void {
    this.#rounds.clear();
  }

  /** True for clusters whose settlement is about to be decided. */
  isHeldBack(cluster: ObjectClusterNumber): boolean {
    if (this.#rounds.size === 0) return false;
    const epoch = clusterRecord(this.#context.state, cluster)?.opened.epoch ?? 0;
    return this.#rounds.get(epoch)?.heldSince !== undefined;
  }

  /** After commands were applied: starts rounds for new epochs, and drops those of settled or superseded ones. */
  sync(): void {
    const { openEpochs } = this.#context.state;
    for (const epoch of this.#rounds.keys()) if (!openEpochs.has(epoch)) this.#rounds.delete(epoch);
    for (const [epoch, open] of openEpochs) if (!this.#rounds.has(epoch)) this.#rounds.set(epoch, this.#begin(open));
    for (const round of this.#rounds.values()) round.isDirty = true;
  }

  /**
   * Called after a `settle` was applied. If it had no effect (something was verified meanwhile), it is retried at once.
   */
  settleApplied(epoch: Epoch): void {
    const round = this.#rounds.get(epoch);
    if (round) round.proposedAt = Number.NEGATIVE_INFINITY;
  }

  /** Applies only to the open epochs that no longer want these replicas. The manager repeats it for later ones. */
  failed(replicas: readonly ServerName[]): void {
    for (const round of this.#rounds.values()) {
      const leaving = replicas.filter((replica) => !round.open.terms.wanted.members.includes(replica));
      round.isDirty ||= leaving.length > 0;
      round.failed = leaving;
    }
  }

  #begin(open: OpenEpoch): Round {
    const members = new Set<ServerName>();
    let seen: EpochTerms | undefined;
    for (const cluster of eachCluster(open.clusters)) {
      const terms = clusterRecord(this.#context.state, cluster)?.settled;
      if (!terms || terms === seen) continue;
      for (const member of terms.members) members.add(member);
      seen = terms;
    }
    return {
      open,
      members: [...members],
      lists: new Map(),
      faulty: new Set(),
      failed: [],
      pages: new PromisedPages(),
      askedAt: Number.NEGATIVE_INFINITY,
      undecided: [],
      relayAt: this.#context.now + RELAY_AFTER_MS,
      isDirty: true,
      heldSince: undefined,
      proposedAt: Number.NEGATIVE_INFINITY,
    };
  }

  /**
   * A list counts once its sender has applied the epoch's slot. It then lists only pending changes, survivors included.
   */
  promised(from: ServerName, message: PromisedMessage): void {
    const round = this.#rounds.get(message.epoch);
    if (!round || message.appliedThrough < message.epoch || !round.members.includes(from)) return;
    if (!isOfMember(this.#context.state, from, message.identity)) return;
    const undecided = round.pages.take(from, message);
    if (!undecided) return;
    const { hasher } = this.#context.state;
    const isOwn = (cluster: ObjectClusterNumber) =>
      clusterRecord(this.#context.state, cluster)?.settled.members.includes(from) ?? false;
    const checked = checkList(hasher, isOwn, undecided);
    if (checked.kind === "impossible") this.#noteFaulty(round, from, checked.reason);
    else if (!round.faulty.has(from)) round.lists.set(from, checked.changes);
    round.isDirty = true;
    this.#advance(round);
  }

  /** Discards the member's lists for this round. The regulator reports it to users (ADR 0013). */
  #noteFaulty(round: Round, member: ServerName, reason: string): void {
    round.lists.delete(member);
    if (round.faulty.has(member)) return;
    round.faulty.add(member);
    const regulator = this.#context.state.leases.get("traffic-regulator")?.server;
    const { epoch } = round.open.terms;
    if (regulator !== undefined)
      this.#context.send("traffic-regulator", regulator, { kind: "memberMisbehaved", member, epoch, reason });
  }

  /** Every {@link MASTER_TIMES.maintenanceMs}, and after commands were applied. */
  run(): void {
    for (const round of this.#rounds.values()) {
      this.#ask(round);
      this.#advance(round);
    }
  }

  #ask(round: Round): void {
    if (this.#context.now < round.askedAt + MASTER_TIMES.promiseResendMs) return;
    round.askedAt = this.#context.now;
    const { terms, clusters } = round.open;
    const isLate = round.undecided.length > 0 && round.askedAt >= round.relayAt;
    if (isLate) round.relayAt = round.askedAt + MASTER_TIMES.commandResendMs;
    const relay = isLate && { relay: round.undecided.slice(0, RELAYED_MAX) };
    for (const member of round.members) {
      if ((round.lists.has(member) && !isLate) || round.faulty.has(member)) continue;
      this.#context.send("state-replica", member, { kind: "promise", epoch: terms.epoch, clusters, ...relay });
    }
  }

  #advance(round: Round): void {
    const { now } = this.#context;
    if (now < round.proposedAt + MASTER_TIMES.commandResendMs) return;
    if (!round.isDirty && round.heldSince === undefined) return;
    round.isDirty = false;
    const settlement = this.#classify(round);
    round.undecided = settlement.kind === "wait" ? settlement.undecided : [];
    if (settlement.kind === "wait") {
      round.heldSince = undefined;
      return;
    }
    round.heldSince ??= now;
    if (this.#hasInFlight(round.open.clusters) && now < round.heldSince + DRAIN_MS) return;
    round.proposedAt = now;
    this.#context.propose({
      kind: "settle",
      epoch: round.open.terms.epoch,
      asOf: this.#context.applied,
      survivors: settlement.survivors.map(({ logged }) => logged),
      voided: settlement.voided.slice(0, ABORTED_NAMES_MAX),
    });
  }

  #classify({ open, lists, faulty, failed }: Round): Settlement {
    const { state } = this.#context;
    const byTerms = new Map<EpochTerms, ReadonlySet<ServerName>>();
    const clusterOf = (cluster: ObjectClusterNumber): SettledCluster => {
      const record = clusterRecord(state, cluster);
      assert(record, `an epoch was opened for cluster ${cluster}, which does not exist`);
      const known = byTerms.get(record.settled);
      if (known) return { ...record.settled, struckOff: known, head: record.head };
      const settled = settledCluster(
        record.settled,
        (member) => failed.includes(member) || isEvicted(state, record.settled, open.terms, member),
        record.head,
      );
      byTerms.set(record.settled, settled.struckOff);
      return settled;
    };
    return classify({
      clusters: open.clusters,
      clusterOf,
      lists,
      faulty,
      isInvalid: (digest) => open.invalid.has(digest),
      isDecided: (change) => isDecided(state, change) || repeatedIn(state, change).length > 0,
      isCurrent: (change) => isInSettledEpochs(state, change),
      isUnreleased: unreleasedIn(state),
    });
  }
}
