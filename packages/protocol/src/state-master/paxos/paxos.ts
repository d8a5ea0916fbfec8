/**
 * Multi-Paxos with a stable leader, as a pure state machine (docs/internals/protocol.md §8).
 *
 * A leader wins a ballot by learning everything that a majority has accepted. It can then fill slots with one round
 * trip each, many in parallel. A master that sees a higher ballot follows it. A pre-vote precedes every election, so
 * that a master that was only partitioned does not depose a working leader.
 *
 *   follower ──timeout──▶ preVote ──majority──▶ candidate ──majority──▶ leader
 *      ▲                                            │ refused              │ refused, or no majority reachable
 *      └────────────────────────────────────────────┴──────────────────────┘
 *   (preVote and candidate restart at preVote when they time out)
 *
 * It is safe under message loss, duplication, reordering and crashes, provided that a message is sent only after the
 * preceding appends are durable. It also tolerates lost journals, as long as at most f of them have not been replaced,
 * because a vote belongs to a journal and not to a server (`membership.ts`, ADR 0011).
 */
import {
  type MasterMembership,
  type PaxosEntry,
  type PaxosMessage,
  type ServerName,
  type Slot,
  unreachable,
} from "@redoubt/shared";
import type { Instant, RecordNumber } from "../../core.ts";
import { askForVotes, onPrepare, onPreVote, onPreVoted, onPromised, startPreVote } from "./election.ts";
import { onAccept, onCatchUp, onDecided, onHeartbeat, onTakeOver } from "./following.ts";
import { askWhetherLeading, changeMasters, handOver, lead, onAccepted, pump } from "./leading.ts";
import { Machine } from "./machine.ts";
import type {
  InstalledSnapshot,
  Paxos,
  PaxosCheckpoint,
  PaxosConfiguration,
  PaxosEffect,
  PaxosRecord,
} from "./paxos-types.ts";
import {
  askForPart,
  maintainServed,
  offerSnapshot,
  onFetchSnapshot,
  onSnapshotOffer,
  onSnapshotPart,
} from "./snapshots.ts";
import { PAXOS_LIMITS } from "./timing.ts";

export const createPaxos = <Command>(configuration: PaxosConfiguration<Command>): Paxos<Command> =>
  new PaxosMachine(configuration);

class PaxosMachine<Command> implements Paxos<Command> {
  readonly #machine: Machine<Command>;

  constructor(configuration: PaxosConfiguration<Command>) {
    this.#machine = new Machine(configuration);
  }

  restore(checkpoint: PaxosCheckpoint<Command>): void {
    this.#machine.restore(checkpoint);
  }

  replay(records: readonly PaxosRecord<Command>[], first: RecordNumber): void {
    this.#machine.marks.startAt(first);
    for (const record of records) this.#machine.replay(record);
  }

  start(durable: readonly PaxosRecord<Command>[], instant: Instant): PaxosEffect<Command>[] {
    const machine = this.#machine;
    const { identity, members } = machine.configuration;
    machine.at(instant);
    for (const record of durable) machine.replay(record);
    machine.snapshots.received = undefined;
    if (machine.marks.records === 0 && identity !== undefined) {
      machine.identity = identity;
      machine.append({ kind: "identity", identity, members });
    }
    machine.sawRound(machine.log.promised);
    machine.checkpointAt = machine.now + PAXOS_LIMITS.checkpointMs;
    if (machine.masters.seats.length === 1 && machine.isVoter) startPreVote(machine);
    else machine.follow(undefined);
    return machine.takeEffects();
  }

  receive(from: ServerName, message: PaxosMessage, instant: Instant): PaxosEffect<Command>[] {
    const machine = this.#machine;
    machine.at(instant);
    maintainServed(machine);
    if (from !== machine.self && (machine.isKnown(from) || isLearning(message))) route(machine, from, message);
    return machine.takeEffects();
  }

  tick(instant: Instant): PaxosEffect<Command>[] {
    const machine = this.#machine;
    machine.at(instant);
    const { role, now } = machine;
    if (role.kind === "leader") lead(machine, role.proposer);
    else if (role.kind === "follower") {
      if (now >= role.electionAt) startPreVote(machine);
    } else if (now >= role.candidacy.deadline) startPreVote(machine);
    else if (now >= role.candidacy.sentAt + PAXOS_LIMITS.resendMs) askForVotes(machine);
    askForPart(machine);
    return machine.takeEffects();
  }

  propose(commands: readonly Command[], instant: Instant): PaxosEffect<Command>[] {
    const machine = this.#machine;
    machine.at(instant);
    if (machine.role.kind === "leader") {
      machine.role.proposer.enqueue(commands);
      pump(machine, machine.role.proposer);
    }
    return machine.takeEffects();
  }

  meet(servers: readonly ServerName[]): void {
    this.#machine.placed = servers;
  }

  changeMasters(servers: readonly ServerName[], instant: Instant): PaxosEffect<Command>[] {
    this.#machine.at(instant);
    changeMasters(this.#machine, servers);
    return this.#machine.takeEffects();
  }

  handOver(instant: Instant): PaxosEffect<Command>[] {
    this.#machine.at(instant);
    handOver(this.#machine);
    return this.#machine.takeEffects();
  }

  lostContact(server: ServerName, instant: Instant): void {
    this.#machine.at(instant);
    this.#machine.lostContact(server);
  }

  confirm(instant: Instant): { readonly number: number; readonly effects: PaxosEffect<Command>[] } {
    this.#machine.at(instant);
    askWhetherLeading(this.#machine);
    return { number: this.#machine.question, effects: this.#machine.takeEffects() };
  }

  databaseApplied(slot: Slot, isCopying: boolean): void {
    this.#machine.databaseThrough = slot;
    this.#machine.isCopying = isCopying;
  }

  takeInstalled(): InstalledSnapshot | undefined {
    return this.#machine.snapshots.takeInstalled();
  }

  takeDecided(slotsMax: number = Number.POSITIVE_INFINITY): PaxosEntry<Command>[] {
    return this.#machine.log.take(slotsMax);
  }

  get hasUntaken(): boolean {
    const { log } = this.#machine;
    return log.taken < log.decidedThrough && !log.isHollow;
  }

  checkpoint(): PaxosCheckpoint<Command> {
    return this.#machine.checkpoint();
  }

  get isResting(): boolean {
    const { role, now } = this.#machine;
    return role.kind === "leader" && role.proposer.isResting(now);
  }

  get leadingBecause(): string {
    return this.#machine.leadingBecause;
  }

  get isLeader(): boolean {
    const { role, log } = this.#machine;
    return role.kind === "leader" && log.decidedThrough >= role.proposer.barrier;
  }

  get term(): number {
    return this.#machine.term;
  }

  get confirmed(): number {
    const { role, question } = this.#machine;
    return role.kind === "leader" ? Math.min(question, role.proposer.confirmed()) : 0;
  }

  get leader(): ServerName | undefined {
    const { role, self, leader } = this.#machine;
    return role.kind === "leader" ? self : leader;
  }

  get decidedThrough(): Slot {
    return this.#machine.log.decidedThrough;
  }

  get appliedByMajority(): Slot {
    return this.#machine.truncatable;
  }

  get truncatedThrough(): Slot {
    return this.#machine.log.truncatedThrough;
  }

  get masters(): MasterMembership {
    return this.#machine.masters;
  }

  get identity(): string {
    return this.#machine.identity;
  }

  get isVoter(): boolean {
    return this.#machine.isVoter;
  }

  get snapshotBytes(): number {
    return this.#machine.snapshots.bytes;
  }

  get snapshotProgress() {
    return this.#machine.snapshots.progress;
  }

  get backlog(): number {
    const { role, log } = this.#machine;
    return role.kind === "leader" ? role.proposer.queued + role.proposer.nextSlot - 1 - log.decidedThrough : 0;
  }

  get lag(): number {
    const { role, log, stored } = this.#machine;
    if (role.kind !== "leader") return 0;
    return log.decidedThrough - (role.proposer.appliedByMajority(stored) ?? log.decidedThrough);
  }

  get appliedByAny(): Slot {
    const { role, stored } = this.#machine;
    return role.kind === "leader" ? role.proposer.appliedByAny(stored) : stored.appliedThrough;
  }

  get wakeAt(): number {
    const { role, checkpointAt, snapshots } = this.#machine;
    if (role.kind === "follower") return Math.min(role.electionAt, snapshots.wakeAt);
    if (role.kind === "leader") return Math.min(role.proposer.wakeAt, checkpointAt);
    return Math.min(role.candidacy.deadline, role.candidacy.sentAt + PAXOS_LIMITS.resendMs, snapshots.wakeAt);
  }
}

/** The messages that a server outside the membership may send as a learner. */
const isLearning = ({ kind }: PaxosMessage): boolean =>
  kind === "catchUp" || kind === "wantSnapshot" || kind === "fetchSnapshot" || kind === "accepted";

function route<Command>(machine: Machine<Command>, from: ServerName, message: PaxosMessage): void {
  if ("ballot" in message) machine.sawRound(message.ballot);
  switch (message.kind) {
    case "preVote":
      onPreVote(machine, from, message);
      break;
    case "preVoted":
      onPreVoted(machine, from, message);
      break;
    case "prepare":
      onPrepare(machine, from, message);
      break;
    case "promised":
      onPromised(machine, from, message);
      break;
    case "accept":
      onAccept(machine, from, message);
      break;
    case "accepted":
      onAccepted(machine, from, message);
      break;
    case "heartbeat":
      onHeartbeat(machine, from, message);
      break;
    case "catchUp":
      onCatchUp(machine, from, message.fromSlot);
      break;
    case "decided":
      onDecided(machine, from, message.entries as readonly PaxosEntry<Command>[]);
      break;
    case "wantSnapshot":
      offerSnapshot(machine, from, message.fromSlot);
      break;
    case "snapshotOffer":
      onSnapshotOffer(machine, from, message);
      break;
    case "fetchSnapshot":
      onFetchSnapshot(machine, from, message);
      break;
    case "snapshotPart":
      onSnapshotPart(machine, from, message);
      break;
    case "takeOver":
      onTakeOver(machine, from, message.ballot);
      break;
    default:
      unreachable(message);
  }
}
