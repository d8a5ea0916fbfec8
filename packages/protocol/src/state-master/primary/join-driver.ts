/**
 * Starts empty replicas from a snapshot of recent state (docs/internals/protocol.md §10). Once t+1 members are ready, it
 * has them write one, and offers it when t+1 report the same. Only members that hold all history and stay in the group
 * count, so every join leaves t+1 replicas with all history. Without such a quorum, the replica replays the stream.
 */
import type { JoinOffer, ServerName, Slot, SnapshotName, SnapshotTakenMessage } from "@redoubt/shared";
import { weakQuorum } from "../../quorum.ts";
import { MASTER_TIMES, type MasterContext } from "../context.ts";
import { isOfMember } from "../metadata/membership.ts";
import { currentMembers, hasEndedEpochsThrough, isSameSnapshot, resumptionAt } from "../metadata/metadata-horizon.ts";
import type { EpochTerms } from "../metadata/metadata-state.ts";
import type { EpochRequests } from "./epoch-requests.ts";

export interface JoinLimits {
  /** With fewer objects and fewer slots of history than these, a replay is as quick. */
  readonly objectsMin: number;
  readonly slotsMin: number;
  /** How long a member may be silent, and how long a new replica waits for an epoch that wants it. */
  readonly patienceMs: number;
}

export const JOIN_LIMITS: JoinLimits = { objectsMin: 4_000, slotsMin: 4_000, patienceMs: 10_000 };

const ASK_AGAIN_MS = 200;
/** A member loses its view of the state when it restarts, and the next attempt has a new epoch. */
const ATTEMPTS_MAX = 3;
/** The last t members get this multiple of the time that the others took, because they may be lying about their progress. */
const STRAGGLER_FACTOR = 3;

interface Joiner {
  readonly identity: string | undefined;
  readonly since: number;
  heardAt: number;
  attempts: number;
}

interface Attempt {
  readonly slot: Slot;
  readonly since: number;
  readonly reports: Map<ServerName, { readonly report: SnapshotTakenMessage; readonly at: number }>;
  /** Set once enough members are ready. Until then none writes, because its work could not be used. */
  isWriting: boolean;
  askedAt: number;
  deadline: number;
  agreed: SnapshotName | undefined;
}

export class JoinDriver {
  readonly #context: MasterContext;
  readonly #requests: EpochRequests;
  readonly #limits: JoinLimits;
  /** Senders are certified servers, so the cluster's size bounds both maps. */
  readonly #waiting = new Map<ServerName, Joiner>();
  /** The journals that have to replay. */
  readonly #refused = new Map<ServerName, string | undefined>();
  #attempt: Attempt | undefined;
  /** No snapshot can be had as of this slot or an earlier one. */
  #failedThrough: Slot = -1;
  #reopenedAt = Number.NEGATIVE_INFINITY;

  constructor(context: MasterContext, requests: EpochRequests, limits = JOIN_LIMITS) {
    this.#context = context;
    this.#requests = requests;
    this.#limits = limits;
  }

  get isWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  clear(): void {
    this.#waiting.clear();
    this.#refused.clear();
    this.#attempt = undefined;
  }

  /** On every master. True if this empty replica is to get no decisions for now. */
  holdsBack(server: ServerName, identity: string | undefined): boolean {
    const { state, applied } = this.#context;
    const { objectsMin, slotsMin } = this.#limits;
    const slots = applied - (state.retention?.horizon?.slot ?? 0);
    const isRefused = this.#refused.has(server) && this.#refused.get(server) === identity;
    // A replica without history relies on the masters to refuse an old request ID.
    if (!state.outcomes.isComplete) return false;
    if (isRefused || (state.heads.size < objectsMin && slots < slotsMin)) return false;
    // One of the first members that starts late is not evicted.
    return !(currentMembers(state).includes(server) && isOfMember(state, server, identity));
  }

  /** On the primary, for a replica that is held back. */
  offerTo(server: ServerName, identity: string | undefined): JoinOffer | undefined {
    const { now, state } = this.#context;
    const known = this.#waiting.get(server);
    if (known && known.identity === identity) known.heardAt = now;
    else this.#waiting.set(server, { identity, since: now, heardAt: now, attempts: 0 });
    const { slot = 0, agreed: snapshot } = this.#attempt ?? {};
    // The replica learns the current epochs from the stream, and no ticket from before the snapshot may still be valid.
    if (!snapshot || !this.#termsWanting(server) || !hasEndedEpochsThrough(state, slot)) return undefined;
    const replicas = this.#vouching(snapshot);
    return { ...resumptionAt(state, slot), replicas, snapshot };
  }

  /** The replica has a state now. */
  forget(server: ServerName): void {
    this.#waiting.delete(server);
  }

  taken(from: ServerName, report: SnapshotTakenMessage): void {
    if (report.slot === this.#attempt?.slot) this.#attempt.reports.set(from, { report, at: this.#context.now });
  }

  run(): void {
    const { now } = this.#context;
    const { patienceMs } = this.#limits;
    for (const [server, { identity, since, heardAt }] of this.#waiting) {
      if (now > heardAt + patienceMs) this.#waiting.delete(server);
      else if (now > since + patienceMs && !this.#termsWanting(server)) this.#refuse(server, identity);
    }
    const terms = [...this.#waiting.keys()].map((server) => this.#termsWanting(server)).find(Boolean);
    if (!terms) {
      this.#attempt = undefined;
      return;
    }
    this.#attempt ??= this.#begin(terms);
    if (this.#attempt) this.#follow(this.#attempt, terms);
  }

  #refuse(server: ServerName, identity: string | undefined): void {
    this.#waiting.delete(server);
    this.#refused.set(server, identity);
  }

  /** The newest epoch that wants the replica and does not have it. */
  #termsWanting(server: ServerName): EpochTerms | undefined {
    let newest: EpochTerms | undefined;
    for (const { opened } of this.#context.state.clusters) {
      if (opened.epoch <= (newest?.epoch ?? 0)) continue;
      if (opened.wanted.members.includes(server) && !opened.members.includes(server)) newest = opened;
    }
    return newest;
  }

  /** Members keep a view of their state from just before such an epoch. A mark's snapshot would have the same file name. */
  #begin(terms: EpochTerms): Attempt | undefined {
    const { now, state } = this.#context;
    const slot = terms.epoch - 1;
    if (slot > this.#failedThrough && !state.retention?.marks.some((mark) => mark.slot === slot)) {
      const [askedAt, deadline] = [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY];
      return { slot, since: now, reports: new Map(), isWriting: false, askedAt, deadline, agreed: undefined };
    }
    if (!state.openEpochs.has(terms.epoch) && this.#mayReopen()) this.#requests.reopen(terms);
    return undefined;
  }

  #mayReopen(): boolean {
    const { now } = this.#context;
    if (now < this.#reopenedAt + MASTER_TIMES.commandResendMs) return false;
    this.#reopenedAt = now;
    return true;
  }

  #reportOf(member: ServerName): SnapshotTakenMessage | undefined {
    const { now, state } = this.#context;
    const { report, at = 0 } = this.#attempt?.reports.get(member) ?? {};
    const isFresh = now <= at + this.#limits.patienceMs;
    return report && isFresh && isOfMember(state, member, report.identity) ? report : undefined;
  }

  #vouching(snapshot: SnapshotName): ServerName[] {
    return [...(this.#attempt?.reports.keys() ?? [])].filter((member) => {
      const report = this.#reportOf(member);
      return report?.forJoin === "done" && isSameSnapshot(snapshot, report);
    });
  }

  #follow(attempt: Attempt, { members, wanted, faultsTolerated }: EpochTerms): void {
    const { now, state } = this.#context;
    const { slot, since, reports } = attempt;
    const witnesses = members.filter((member) => wanted.members.includes(member));
    const quorum = weakQuorum(Math.max(faultsTolerated, wanted.faultsTolerated));
    const inState = (...states: readonly SnapshotTakenMessage["forJoin"][]): number =>
      witnesses.filter((member) => states.includes(this.#reportOf(member)?.forJoin)).length;
    const begins = !attempt.isWriting && inState("ready", "writing", "done") >= quorum;
    attempt.isWriting ||= begins;
    if (begins || now >= attempt.askedAt + ASK_AGAIN_MS) {
      attempt.askedAt = now;
      const forJoin = attempt.isWriting ? "write" : "ask";
      for (const member of witnesses)
        this.#context.send("state-replica", member, { kind: "takeSnapshot", slot, forJoin });
    }
    const votesFor = (snapshot: SnapshotName): number =>
      this.#vouching(snapshot).filter((member) => witnesses.includes(member)).length;
    const [best] = [...reports.values()]
      .map(({ report }) => report)
      .sort((one, other) => votesFor(other) - votesFor(one));
    const votes = best ? votesFor(best) : 0;
    const silent = now <= since + this.#limits.patienceMs ? witnesses.filter((member) => !reports.has(member)) : [];
    const awaited = inState("ready", "writing") + silent.length;
    if (votes > 0 && awaited <= faultsTolerated)
      attempt.deadline = Math.min(attempt.deadline, now + this.#limits.patienceMs + STRAGGLER_FACTOR * (now - since));
    attempt.agreed = best && votes >= quorum ? nameOf(best) : undefined;
    const isHopeless = !attempt.agreed && (votes + awaited < quorum || now > attempt.deadline);
    const isFinal = witnesses.length - inState("lacksHistory") < quorum;
    if (isHopeless || slot <= (state.retention?.horizon?.slot ?? -1)) this.#giveUp(attempt, isFinal);
    else if (attempt.agreed && !hasEndedEpochsThrough(state, slot) && this.#mayReopen())
      this.#requests.endThrough(slot);
  }

  /** A long attempt counts twice. */
  #giveUp({ slot, since }: Attempt, isFinal: boolean): void {
    this.#attempt = undefined;
    this.#failedThrough = slot;
    const hasWaited = this.#context.now > since + this.#limits.patienceMs;
    for (const [server, joiner] of this.#waiting) {
      joiner.attempts += hasWaited ? 2 : 1;
      if (isFinal || joiner.attempts >= ATTEMPTS_MAX) this.#refuse(server, joiner.identity);
    }
  }
}

const nameOf = ({ slot, digest, bytes, manifestBytes }: SnapshotName): SnapshotName => ({
  slot,
  digest,
  bytes,
  manifestBytes,
});
