/**
 * The state of one master's consensus machine, and the operations that its parts share. The rules are in `election.ts`,
 * `leading.ts`, `replication.ts`, `following.ts`, `snapshots.ts` and `membership.ts`.
 */

import {
  assert,
  type Ballot,
  FIRST_IDENTITY,
  type MasterMembership,
  NO_VOTE,
  type PaxosMessage,
  type ServerName,
  type Slot,
} from "@redoubt/shared";
import { nextBeat } from "../../beat.ts";
import type { Instant } from "../../core.ts";
import { AcceptorLog } from "./acceptor-log.ts";
import { compareBallots } from "./ballot.ts";
import { CutMarks } from "./cut-marks.ts";
import { ElectionBackoff } from "./election-backoff.ts";
import { firstMembership, isVoting, quorumOf, voterIdOf } from "./membership.ts";
import type { PaxosCheckpoint, PaxosConfiguration, PaxosEffect, PaxosRecord } from "./paxos-types.ts";
import type { Candidacy, Proposer, Stored } from "./proposer.ts";
import { receivePart, Snapshots } from "./snapshots.ts";
import { PAXOS_LIMITS } from "./timing.ts";

export type MessageOf<Kind extends PaxosMessage["kind"]> = Extract<PaxosMessage, { readonly kind: Kind }>;

export const NO_LEADER = "no primary was known";

export type Role<Command> =
  | { readonly kind: "follower"; readonly electionAt: number }
  | { readonly kind: "preVote" | "candidate"; readonly candidacy: Candidacy<Command> }
  | { readonly kind: "leader"; readonly proposer: Proposer<Command> };

export class Machine<Command> {
  readonly self: ServerName;
  readonly configuration: PaxosConfiguration<Command>;
  readonly log: AcceptorLog<Command>;
  readonly marks: CutMarks;
  readonly #truncateSlots: number;
  readonly snapshots = new Snapshots();
  role: Role<Command> = { kind: "follower", electionAt: 0 };
  identity = FIRST_IDENTITY;
  leader: ServerName | undefined;
  /** When a leader was last heard from. */
  leaderAt = Number.NEGATIVE_INFINITY;
  /** Why this master stands for election, and why it did when it last won. */
  electionCause = NO_LEADER;
  leadingBecause = NO_LEADER;
  /** Multiplier of the election timeout, above 1 while the leader is idle. */
  #timeoutFactor = 1;
  readonly #backoff = new ElectionBackoff();
  /** The connection to the leader has closed, so its silence is not due to load. */
  #isLeaderCutOff = false;
  /** Highest round seen anywhere: the next ballot is above it. */
  roundSeen = 0;
  /** When missing slots were last asked for. */
  caughtUpAt = Number.NEGATIVE_INFINITY;
  checkpointAt = 0;
  now = 0;
  wall = 0;
  term = 0;
  question = 0;
  /** Undefined if there is no database and only the journal counts. */
  databaseThrough: Slot | undefined;
  /** Its database lacks rows that only a peer's database has. */
  isCopying = false;
  /** According to the leader, a majority has durably applied everything up to here. */
  truncatable: Slot = 0;
  /** Learners outside the membership. */
  readonly strangers = new Set<ServerName>();
  /** The masters that the manager has placed. None of the initial ones need be among them. */
  placed: readonly ServerName[] = [];
  #asked = 0;
  #effects: PaxosEffect<Command>[] = [];

  constructor(configuration: PaxosConfiguration<Command>) {
    this.self = configuration.self;
    this.configuration = configuration;
    assert(configuration.members.length <= 31, "members: expected at most 31");
    const window = configuration.window ?? PAXOS_LIMITS;
    this.marks = new CutMarks(window.markRecords);
    this.#truncateSlots = window.truncateSlots;
    this.log = new AcceptorLog(firstMembership(configuration.members), configuration.sizeOf, window.keptSlotsMax);
  }

  at(instant: Instant): void {
    this.now = instant.now;
    this.wall = instant.wall;
  }

  append(record: PaxosRecord<Command>): void {
    this.marks.count(this.log.highest);
    this.#effects.push({ kind: "append", record, durability: "synced" });
  }

  send(to: ServerName, message: PaxosMessage): void {
    this.#effects.push({ kind: "send", to, message });
  }

  takeEffects(): PaxosEffect<Command>[] {
    this.#checkpoint();
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  get masters(): MasterMembership {
    return this.log.masters;
  }

  /** This journal's voter ID, if it has one. */
  get seat(): number | undefined {
    return voterIdOf(this.masters, this.self, this.identity)?.seat;
  }

  get isVoter(): boolean {
    return this.seat !== undefined && !this.log.isHollow;
  }

  /** The identity sent with its responses. A master without its state sends none, so its votes do not count. */
  get said(): string {
    return this.log.isHollow ? NO_VOTE : this.identity;
  }

  /** All other servers that it may communicate with. */
  get others(): ServerName[] {
    const seated = this.masters.seats.map(({ server }) => server);
    const all = new Set([...seated, ...this.configuration.members, ...this.placed, ...this.strangers]);
    all.delete(this.self);
    return [...all];
  }

  get otherMembers(): ServerName[] {
    return this.masters.seats.map(({ server }) => server).filter((server) => server !== this.self);
  }

  isKnown(server: ServerName): boolean {
    return (
      isVoting(this.masters, server) || this.configuration.members.includes(server) || this.placed.includes(server)
    );
  }

  /** `granted` must hold only servers that answered under a voting identity. */
  isMajority(granted: ReadonlySet<ServerName>): boolean {
    return granted.size >= quorumOf(this.masters);
  }

  /** Everything up to here is durable on this master: known as decided in the journal, and in the database. */
  get appliedThrough(): Slot {
    return Math.min(this.log.durableThrough, this.databaseThrough ?? this.log.durableThrough);
  }

  get stored(): Stored {
    return { durableThrough: this.log.durableThrough, appliedThrough: this.appliedThrough, isCopying: this.isCopying };
  }

  sawRound(ballot: Ballot): void {
    this.roundSeen = Math.max(this.roundSeen, ballot.round);
  }

  promise(ballot: Ballot): void {
    assert(compareBallots(ballot, this.log.promised) > 0, "a promise only rises");
    this.log.promised = ballot;
    this.sawRound(ballot);
    this.append({ kind: "promised", ballot });
  }

  electionDelay(): number {
    return this.#electionTimeoutMs * (1 + this.configuration.random());
  }

  get #electionTimeoutMs(): number {
    return PAXOS_LIMITS.electionTimeoutMs * (this.#isLeaderCutOff ? 1 : this.#backoff.at(this.now));
  }

  /** Called when the leader has been silent for too long. */
  giveUpLeader(): void {
    if (this.leader === undefined) return;
    if (!this.#isLeaderCutOff) this.#backoff.gaveUp(this.leader);
    this.electionCause = this.#isLeaderCutOff
      ? `the connection to ${this.leader} closed`
      : `${this.leader} was silent for ${Math.round(this.now - this.leaderAt)} ms`;
    this.leader = undefined;
  }

  /** Records a message that only a leader sends, even if that leader has been deposed. */
  heardLeader(server: ServerName, isResting: boolean): void {
    this.#backoff.heard(server, this.now, isResting);
  }

  /** Becomes a follower, of nobody in particular when `leader` is undefined. What was queued is dropped. */
  follow(leader: ServerName | undefined, isLeaderResting = false): void {
    this.leader = leader;
    this.#isLeaderCutOff = false;
    this.#timeoutFactor = isLeaderResting ? PAXOS_LIMITS.restingHeartbeatMs / PAXOS_LIMITS.heartbeatMs : 1;
    if (leader !== undefined) {
      this.leaderAt = this.now;
      this.electionCause = NO_LEADER;
    }
    this.role = { kind: "follower", electionAt: this.now + this.#timeoutFactor * this.electionDelay() };
  }

  /** The connection to this server has closed. If it is the leader, stop waiting for its idle heartbeats. */
  lostContact(server: ServerName): void {
    this.#backoff.lost(server);
    if (server !== this.leader || this.role.kind !== "follower") return;
    this.#timeoutFactor = 1;
    this.#isLeaderCutOff = true;
    this.role = { kind: "follower", electionAt: Math.min(this.role.electionAt, this.now + this.electionDelay()) };
  }

  /** Whether a leader works well enough that no other should be elected. */
  hasLeader(): boolean {
    if (this.role.kind === "leader") return true;
    return this.leader !== undefined && this.now < this.leaderAt + this.#timeoutFactor * this.#electionTimeoutMs;
  }

  /** The first of the newest missing slots that the snapshot on its way does not cover. */
  get newestGap(): Slot | undefined {
    return this.log.newestGap(this.snapshots.fetched?.offer.through ?? 0);
  }

  /**
   * Requests missing slots from `of`, or from each peer in turn: the oldest ones, unless a snapshot is on its way, and
   * the newest ones, while the peers still have them.
   */
  askToCatchUp(of?: ServerName): void {
    const { others, log, newestGap } = this;
    const to = of ?? others[this.#asked++ % Math.max(1, others.length)];
    if (to === undefined) return;
    this.caughtUpAt = this.now;
    const { fetched } = this.snapshots;
    const slots = new Set(newestGap === undefined ? [] : [newestGap]);
    // A new leader knows a learner only by its requests, so ask even if nothing is known to be missing.
    if (fetched) slots.add(newestGap ?? Math.max(log.announcedThrough, log.decidedThrough, fetched.offer.through) + 1);
    else if (log.isHollow) this.send(to, { kind: "wantSnapshot", fromSlot: log.forgottenThrough });
    else slots.add(log.decidedThrough + 1);
    for (const fromSlot of slots) this.send(to, { kind: "catchUp", fromSlot });
  }

  #checkpoint(): void {
    // Journal a decided membership change at once: without the old members, nobody could decide it again.
    const areMastersNew = this.log.mastersSlot > this.log.durableThrough;
    if (this.now < this.checkpointAt && !areMastersNew) return;
    this.checkpointAt = nextBeat(this, PAXOS_LIMITS.checkpointMs);
    this.writeDecided();
    this.#truncate();
  }

  writeDecided(): void {
    if (this.log.durableThrough === this.log.decidedThrough) return;
    this.log.durableThrough = this.log.decidedThrough;
    this.append({ kind: "decidedThrough", slot: this.log.decidedThrough });
  }

  /** `truncatedThrough` is made durable before anything is deleted, and never passes this master's own database. */
  #truncate(): void {
    const { log, identity } = this;
    const through = Math.min(this.truncatable, this.appliedThrough, log.taken);
    if (through < log.truncatedThrough + this.#truncateSlots) return;
    // The record must hold the membership as of `through`, so wait while a later one is in effect.
    if (log.mastersSlot > through) return;
    const { promised, masters, mastersSlot } = log;
    log.truncatedThrough = through;
    this.append({ kind: "truncated", through, identity, promised, masters, mastersSlot });
    const before = this.marks.takeCut(through);
    if (before !== undefined) this.#effects.push({ kind: "cut", before });
  }

  replay(record: PaxosRecord<Command>): void {
    this.#replayed(record);
    this.marks.count(this.log.highest);
  }

  #replayed(record: PaxosRecord<Command>): void {
    switch (record.kind) {
      case "identity":
        this.identity = record.identity;
        this.log.masters = firstMembership(record.members);
        break;
      case "promised":
        if (compareBallots(record.ballot, this.log.promised) > 0) this.log.promised = record.ballot;
        break;
      case "accepted":
        if (record.entry.slot > this.log.decidedThrough) this.log.store(record.entry);
        break;
      case "decidedThrough":
        this.log.markDecidedThrough(record.slot);
        this.log.durableThrough = this.log.decidedThrough;
        break;
      case "truncated":
        this.identity = record.identity;
        if (compareBallots(record.promised, this.log.promised) > 0) this.log.promised = record.promised;
        this.log.truncated(record);
        this.marks.takeCut(record.through);
        break;
      case "snapshotPart":
        receivePart(this, record.part, record.bytes);
        break;
      case "installed":
        if (this.snapshots.install(record.through, record.parts)) this.log.install(record);
        else this.log.skip(record);
        break;
    }
  }

  restore(checkpoint: PaxosCheckpoint<Command>): void {
    this.identity = checkpoint.identity;
    this.log.promised = checkpoint.promised;
    this.marks.load(checkpoint.records, checkpoint.marks);
    this.log.load(checkpoint);
  }

  checkpoint(): PaxosCheckpoint<Command> {
    const { log, marks, identity } = this;
    const { promised, decidedThrough, truncatedThrough, taken, masters, mastersSlot } = log;
    const { forgottenThrough, entries } = log.newest(PAXOS_LIMITS.checkpointBytesMax);
    return {
      identity,
      records: marks.records,
      marks: [...marks.marks],
      promised,
      decidedThrough,
      forgottenThrough,
      truncatedThrough,
      taken,
      masters,
      mastersSlot,
      entries,
    };
  }
}
