/**
 * The acceptor and learner roles: accepts the leader's entries, learns what is decided, and requests missing entries.
 */
import type { Ballot, PaxosEntry, ServerName, Slot } from "@redoubt/shared";
import { areBallotsEqual, compareBallots } from "./ballot.ts";
import { reconfigured, startCandidacyAtOnce } from "./election.ts";
import type { Machine, MessageOf } from "./machine.ts";
import { senderIdentity } from "./membership.ts";
import { sendUndecided } from "./replication.ts";
import { sendDecided } from "./snapshots.ts";
import { PAXOS_LIMITS } from "./timing.ts";

/** Accepts the sender as leader. If its ballot is outdated, rejects it and returns false. */
function acknowledgeLeader<Command>(
  machine: Machine<Command>,
  from: ServerName,
  ballot: Ballot,
  isResting = false,
): boolean {
  const { promised } = machine.log;
  machine.heardLeader(from, isResting);
  if (compareBallots(ballot, promised) < 0) {
    machine.send(from, { kind: "accepted", ballot, granted: false, promised, slots: [], ...senderIdentity(machine) });
    return false;
  }
  machine.follow(from, isResting);
  return true;
}

export function onAccept<Command>(machine: Machine<Command>, from: ServerName, message: MessageOf<"accept">): void {
  const { ballot } = message;
  if (!acknowledgeLeader(machine, from, ballot)) return;
  if (compareBallots(ballot, machine.log.promised) > 0) machine.promise(ballot);
  const slots: Slot[] = [];
  for (const entry of message.entries as readonly PaxosEntry<Command>[]) {
    slots.push(entry.slot);
    if (!machine.log.isFinal(entry.slot)) storeEntry(machine, entry);
  }
  learn(machine, from, ballot, message.decidedThrough);
  answerLeader(machine, from, ballot, slots);
}

export function onHeartbeat<Command>(
  machine: Machine<Command>,
  from: ServerName,
  message: MessageOf<"heartbeat">,
): void {
  const { ballot } = message;
  if (!acknowledgeLeader(machine, from, ballot, message.isResting)) return;
  learn(machine, from, ballot, message.decidedThrough);
  machine.log.forget(message.forgetThrough ?? 0);
  machine.truncatable = Math.max(machine.truncatable, message.truncateThrough ?? 0);
  answerLeader(machine, from, ballot, [], message.question);
}

function answerLeader<Command>(
  machine: Machine<Command>,
  leader: ServerName,
  ballot: Ballot,
  slots: readonly Slot[],
  question?: number,
): void {
  const { appliedThrough } = machine;
  const { promised, durableThrough } = machine.log;
  const answers = question === undefined || question === 0 ? {} : { answers: question };
  machine.send(leader, {
    kind: "accepted",
    ballot,
    granted: true,
    promised,
    slots,
    durableThrough,
    appliedThrough,
    ...(machine.isCopying && { isCopying: true }),
    ...answers,
    ...senderIdentity(machine),
  });
}

function storeEntry<Command>(machine: Machine<Command>, entry: PaxosEntry<Command>): void {
  const held = machine.log.get(entry.slot);
  if (held && areBallotsEqual(held.ballot, entry.ballot)) return;
  machine.log.store(entry);
  machine.append({ kind: "accepted", entry });
}

function learn<Command>(machine: Machine<Command>, from: ServerName, ballot: Ballot, decidedThrough: Slot): void {
  const { log, snapshots } = machine;
  log.learn(ballot, decidedThrough);
  const isBehind = snapshots.fetched
    ? machine.newestGap !== undefined
    : log.decidedThrough < decidedThrough || log.isHollow;
  if (isBehind && machine.now >= machine.caughtUpAt + PAXOS_LIMITS.catchUpMs) machine.askToCatchUp(from);
}

/** Serves a learner. A server outside the membership is sent to from now on. */
export function onCatchUp<Command>(machine: Machine<Command>, from: ServerName, fromSlot: Slot): void {
  const { strangers, role, snapshots } = machine;
  if (!machine.otherMembers.includes(from) && strangers.size < PAXOS_LIMITS.strangersMax) strangers.add(from);
  if (role.kind === "leader") role.proposer.addPeer(from);
  const wasWaiting = snapshots.waiting.has(from);
  sendDecided(machine, from, fromSlot);
  // The snapshot that has just been ordered may end before the slots in flight, which the peer may have missed.
  if (role.kind === "leader" && !wasWaiting && snapshots.waiting.has(from)) sendUndecided(machine, role.proposer, from);
}

/** A leader learns only from its own votes. Others keep asking while the answers extend their decided prefix. */
export function onDecided<Command>(
  machine: Machine<Command>,
  from: ServerName,
  entries: readonly PaxosEntry<Command>[],
): void {
  if (machine.role.kind === "leader") return;
  const { decidedThrough: before, mastersSlot } = machine.log;
  for (const entry of entries) {
    if (machine.log.isFinal(entry.slot)) continue;
    storeEntry(machine, entry);
    machine.log.markFinal(entry.slot);
  }
  if (machine.log.mastersSlot > mastersSlot) reconfigured(machine);
  if (machine.log.decidedThrough > before) machine.askToCatchUp(from);
}

/** The current leader is stopping and transfers leadership to this master. */
export function onTakeOver<Command>(machine: Machine<Command>, from: ServerName, ballot: Ballot): void {
  const isOfLeader = machine.role.kind === "follower" && machine.leader === from;
  if (!isOfLeader || compareBallots(ballot, machine.log.promised) < 0) return;
  machine.electionCause = `${from} handed over`;
  startCandidacyAtOnce(machine);
}
