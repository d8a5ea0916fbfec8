/**
 * Starts rounds of derived reads, and repeats them when answers are late. t+1 members get the reads, and the others only
 * confirm the epoch. While a member is late or silent, the masters confirm this regulator's lease instead.
 */
import { type DerivedRead, ROUND_READS_MAX, type ServerName } from "@redoubt/shared";
import { applicationOf } from "../../attribution/index.ts";
import { sendTo } from "../../context.ts";
import { chainClusterOf, type Domain, domainOf, isUsable, sendToMasters, sharedTesters } from "../../leases/index.ts";
import { note, type PendingRequest } from "../../logs/index.ts";
import { advance } from "../advance.ts";
import type { LifecycleContext } from "../state.ts";
import { isReading, ROUNDS_MAX, readPointOf } from "./queue.ts";
import { attestedResult } from "./results.ts";
import { LATE_MS, type OpenRead, type Round } from "./state.ts";

const OPEN_MAX = 8;
/** Characters of input in one round. A character takes up to three bytes of its frame. */
const CHARACTERS_MAX = 256 * 1024;
/** Time after which the reads of an unanswered round go to an execution server; longer under load. @limit Replication */
const ROUND_MS = 2_000;
/** Time for which a derived read waits instead, while t+1 live members are computing it. @limit Replication */
const COMPUTING_MAX_MS = 20_000;
/** How long a member that was late is not chosen as a tester. */
const AVOID_MS = 2_000;

/** Call at the end of every step. */
export function advanceDerivedReads(regulator: LifecycleContext): void {
  const { reads } = regulator.lifecycle;
  const { now } = regulator.step;
  for (const round of reads.rounds.values()) if (now >= round.dueAt) onLate(regulator, round);
  if (now >= nextRoundAt(regulator)) startRounds(regulator);
  reads.wakeAt = nextRoundAt(regulator);
  for (const { dueAt } of reads.rounds.values()) reads.wakeAt = Math.min(reads.wakeAt, dueAt);
}

function nextRoundAt({ lifecycle: { reads } }: LifecycleContext): number {
  const { queue, rounds, pace } = reads;
  if (rounds.size >= OPEN_MAX) return Number.POSITIVE_INFINITY;
  return queue.length >= ROUND_READS_MAX ? Number.NEGATIVE_INFINITY : pace.dueAt(queue.length);
}

/** Starts a round for each domain that has waiting reads. */
function startRounds(regulator: LifecycleContext): void {
  const { reads } = regulator.lifecycle;
  const waiting = reads.queue.length;
  while (reads.queue.length > 0 && reads.rounds.size < OPEN_MAX) startRound(regulator);
  if (reads.rounds.size > 0) reads.pace.sent(waiting - reads.queue.length, regulator.step.now);
}

/** Takes the oldest waiting read, and others of its domain. */
function takeReads(regulator: LifecycleContext): { readonly domain?: Domain; readonly taken: PendingRequest[] } {
  const { reads } = regulator.lifecycle;
  const domain = reads.queue[0] && domainOf(regulator, reads.queue[0]);
  const taken: PendingRequest[] = [];
  let characters = 0;
  reads.queue = reads.queue.filter((request) => {
    if (taken.length >= ROUND_READS_MAX || characters >= CHARACTERS_MAX) return true;
    if (domainOf(regulator, request) !== domain) return true;
    if (isReading(request)) taken.push(request);
    characters += request.record.inputText.length;
    return false;
  });
  return { domain, taken };
}

function startRound(regulator: LifecycleContext): void {
  const { reads, survivors } = regulator.lifecycle;
  const { now } = regulator.step;
  const { domain, taken } = takeReads(regulator);
  if (taken.length === 0) return;
  const isReady = isUsable(regulator, domain) && !survivors.holdsUp(domain);
  const point = isReady ? readPointOf(regulator, domain) : undefined;
  if (!domain || point === undefined) {
    for (const request of taken) retry(regulator, request, isReady ? ROUNDS_MAX : 0);
    return;
  }
  const round: Round = {
    id: `${regulator.epoch}/${++reads.started}`,
    domain,
    point,
    startedAt: now,
    reads: new Map(taken.map((request, index) => [index, { request, results: new Map() }])),
    asked: new Map(),
    answered: new Map(),
    masters: "unasked",
    dueAt: now + LATE_MS * stretchOf(regulator),
  };
  reads.rounds.set(round.id, round);
  const avoided = avoidedMembers(regulator, domain);
  const testers = sharedTesters(domain, avoided, now);
  for (const member of domain.members)
    if (testers.includes(member)) askForReads(regulator, round, member, member === testers[0]);
    else sendRound(regulator, round, member, [], false);
  if (avoided.size > 0) askMasters(regulator, round);
  for (const request of taken) note(regulator, request, { kind: "read", epoch: domain.epoch, testers });
}

/** The silent members and, if t+1 others remain, those that were late. */
function avoidedMembers({ lifecycle: { reads }, step }: LifecycleContext, domain: Domain): Set<ServerName> {
  const silent = domain.members.filter((member) => reads.members.get(member)?.isSilent);
  const wasLate = (member: ServerName): boolean =>
    step.now < (reads.members.get(member)?.lateAt ?? Number.NEGATIVE_INFINITY) + AVOID_MS;
  const slow = domain.members.filter((member) => silent.includes(member) || wasLate(member));
  return new Set(domain.members.length - slow.length > domain.faultsTolerated ? slow : silent);
}

const stretchOf = ({ lifecycle: { reads }, logs }: LifecycleContext): number => reads.timeout.stretch(logs.counts.L3);

export function askForReads(regulator: LifecycleContext, round: Round, member: ServerName, withTexts: boolean): void {
  const reads = [...round.reads].map(([index, { request }]): DerivedRead => {
    const { requestId, operation, inputText: input, clientId: principal, admittedAt: now, seed } = request.record;
    const applicationVersion = applicationOf(regulator, request.record).version;
    return { index, requestId, applicationVersion, operation, input, principal, now, seed };
  });
  round.asked.set(member, withTexts);
  sendRound(regulator, round, member, reads, withTexts);
}

function sendRound(
  regulator: LifecycleContext,
  { id, domain, point }: Round,
  member: ServerName,
  reads: readonly DerivedRead[],
  withTexts: boolean,
): void {
  const round = { id, cluster: chainClusterOf(domain), epoch: domain.epoch, point, reads, withTexts };
  sendTo(regulator, "state-replica", member, { kind: "readRound", round });
}

export function askMasters(regulator: LifecycleContext, round: Round): void {
  round.masters = "asked";
  sendToMasters(regulator, { kind: "askPrimary", round: round.id });
}

function onLate(regulator: LifecycleContext, round: Round): void {
  const { reads } = regulator.lifecycle;
  const { now } = regulator.step;
  const { domain, startedAt } = round;
  const ageMs = now - startedAt;
  const limitMs = ROUND_MS * stretchOf(regulator);
  const hasEnded = !regulator.leases.placement.domains.includes(domain);
  for (const [index, read] of round.reads) {
    const mayWait = ageMs < COMPUTING_MAX_MS && mayHang(regulator, round, read);
    const isOver = !mayWait && ageMs >= limitMs;
    const isDeclined = !mayWait && [...read.results.values()].some(({ kind }) => kind === "declined");
    const isHopeless = !attestedResult(read, domain) && (isDeclined || read.results.size === domain.members.length);
    if (isReading(read.request) && !isOver && !hasEnded && !isHopeless) continue;
    round.reads.delete(index);
    if (isReading(read.request)) retry(regulator, read.request, isOver ? ROUNDS_MAX : Number(!hasEnded));
  }
  if (round.reads.size === 0) {
    reads.end(round, now);
    return;
  }
  for (const member of domain.members) {
    const results = [...round.reads.values()].map((read) => read.results.get(member));
    if (!round.answered.has(member) || (round.asked.has(member) && results.includes(undefined)))
      reads.members.set(member, { lateAt: now, isSilent: true });
    if (needsResultsOf(round, member)) askForReads(regulator, round, member, true);
    // A member answers this at once, even while its test thread is busy.
    if (!round.answered.has(member)) sendRound(regulator, round, member, [], false);
  }
  if (round.masters !== "confirmed") askMasters(regulator, round);
  round.dueAt = now + Math.min(limitMs, Math.max(LATE_MS, ageMs));
}

/**
 * True if t+1 live members have no result yet, or a failure. A test thread's timeout counts only its CPU time (ADR 0023), so a
 * hang can take long to show. In an execution server it would cost that server, and the request would be quarantined.
 */
function mayHang({ lifecycle: { reads } }: LifecycleContext, round: Round, { results }: OpenRead): boolean {
  const isLive = (member: ServerName): boolean => round.answered.get(member) ?? !reads.members.get(member)?.isSilent;
  const open = round.domain.members.filter((member) => (results.get(member)?.kind ?? "failed") === "failed");
  return open.filter(isLive).length > round.domain.faultsTolerated;
}

/** True if a read without a result lacks this member's answer, or the text of it. */
export function needsResultsOf({ reads, domain }: Round, member: ServerName): boolean {
  return [...reads.values()].some((read) => {
    const result = read.results.get(member);
    return (!result || (result.kind === "reply" && result.text === undefined)) && !attestedResult(read, domain);
  });
}

/** `rounds` count towards {@link ROUNDS_MAX}. The end of an epoch does not. */
function retry(regulator: LifecycleContext, request: PendingRequest, rounds: number): void {
  request.readRounds += rounds;
  advance(regulator, request, "superseded");
}
