/**
 * Shadow runs (docs/PROTOCOL.md §6): the request again, alone, on another execution server in a fresh worker; all home
 * members test the result, which is then discarded. This file keeps the runs; attribution.ts judges them.
 */
import type { ExecutionFailedMessage, ServerName, ShadowVerdictMessage } from "@redoubt/shared";
import type { Sender } from "../../../core.ts";
import { digestTicket } from "../../../digests.ts";
import { vouching } from "../../../quorum.ts";
import { shadowRunName } from "../../../shadow-run-name.ts";
import { sendTo } from "../../context.ts";
import {
  type Domain,
  domainOf,
  type ExecutionServer,
  isStateFarmHeard,
  isUsable,
  makeTicket,
  nextAttempt,
  verdictsNeeded,
} from "../../leases/index.ts";
import { note, type PendingRequest } from "../../logs/index.ts";
import type { TrafficRegulatorInput } from "../../types.ts";
import { judgeShadow } from "../attribution.ts";
import { testersOf } from "../misbehaviour/audits.ts";
import { onUnknownRun } from "../misbehaviour/fabrications.ts";
import { discardServer, suspect, UNTESTABLE_MAX } from "../failures.ts";
import { hasComputedAlone, judgeLate, lookAt, noteStarved, takeReading } from "../lateness/index.ts";
import { noteFabrication, noteUnorderedResult } from "../misbehaviour/misbehaviour.ts";
import type { Regulator } from "../state.ts";
import { attribute, noteAttribution } from "./outcomes.ts";
import type { ShadowRun } from "./registry.ts";
import { hasWitnesses, ORDER_AGAIN_MS, orderAgain } from "./witnesses.ts";
import { detectorOf, isStruckOut, strikeKind } from "../strikes.ts";
import { noteJudgement, noteShadowRun } from "../trail.ts";
import { isUnproven, PROCESSES_OF_A_FAULT } from "../circuit-breaker/canary.ts";
import { applicationOf } from "../circuit-breaker/versions.ts";
import { failsSuspectCheck } from "../circuit-breaker/open-circuit.ts";

/** Runs at a time, in all and for one principal: a client must not buy more computation by failing (docs/PROTOCOL.md §6). */
const RUNS_MAX = 8;
const RUNS_PER_PRINCIPAL_MAX = 2;
/** Waiting runs of one principal; beyond, its failing requests are closed without blame. */
const QUEUED_PER_PRINCIPAL_MAX = 64;
const INCONCLUSIVE_MAX = 6;
const PAUSE_MS = 100;
const FRESH_PROCESS_MS = 2_000;
/** What starting a run's worker may take. */
const WORKER_START_MS = 2_000;
/** Until a look at the process that a run needs has come; then it is judged without. */
const LOOK_PATIENCE_MS = 500;
const LOOK_MS = 20;
const POSTPONED_MS = 1_000;
/** Runs of one request at a time: nothing overtakes them. */
const NOT_OVERTAKEN = false;
/** A whole process ended, not only a worker of it. */
const PROCESS_GONE = "process-gone";

export function enterShadowing(regulator: Regulator, request: PendingRequest): void {
  const { shadows } = regulator.blame;
  if (shadows.queuedOf(request.record.clientId) >= QUEUED_PER_PRINCIPAL_MAX) {
    if (request.blame?.direct === false) {
      // Only ever inside a crash: running alone in a disposable worker is screening enough.
      suspect(regulator, request);
      regulator.blame.onward.advance(request, "innocent");
      return;
    }
    request.blamed = false;
    regulator.blame.onward.advance(request, "malformed");
    return;
  }
  shadows.queue.add(request);
  startRuns(regulator);
}

/** Starts what can be started: domain usable, a live server other than the failing process, budget left. */
export function startRuns(regulator: Regulator): void {
  const { shadows } = regulator.blame;
  for (const request of [...shadows.queue]) {
    if (shadows.active.size >= RUNS_MAX) return;
    // Who was only near something that ended does not buy computation by it.
    const isAccused = request.blame?.direct !== false || request.hasFailedAlone;
    if (isAccused && shadows.activeOf(request.record.clientId) >= RUNS_PER_PRINCIPAL_MAX) continue;
    if (regulator.turn.now < (shadows.inconclusive.get(request)?.notBefore ?? 0)) continue;
    startRun(regulator, request);
  }
}

function startRun(regulator: Regulator, request: PendingRequest): void {
  const { dependencies, wanted } = regulator;
  const { now } = regulator.turn;
  const { shadows } = regulator.blame;
  const domain = domainOf(regulator, request);
  if (!wanted || !isUsable(regulator, domain)) return;
  const isProcessAlone = request.blame?.check === PROCESS_GONE;
  const server = chooseServer(regulator, request, domain, isProcessAlone);
  if (!server) return;
  shadows.stuckSince.delete(request);
  const { profile } = wanted;
  const { record, requestId } = request;
  const attempt = nextAttempt(regulator, request);
  const testers = testersOf(regulator, wanted, { domain, requestId, attempt, everybody: true });
  const run = shadowRunName({ requestId, attempt });
  const patienceMs = Math.ceil(request.deadlineMs * 1.5) + WORKER_START_MS;
  const ticket = makeTicket(dependencies.hasher, regulator.leases.keys, {
    record,
    attempt,
    applicationVersion: applicationOf(regulator, record).version,
    readOnly: request.readOnly,
    clusters: request.clusters,
    home: request.home,
    domain,
    executionServer: server.server,
    regulatorEpoch: regulator.epoch,
    profile,
    testers,
    expiresAt: Math.trunc(regulator.turn.wall) + patienceMs,
  });
  const reads = request.blame?.reads ?? [];
  const order = { kind: "shadowRun", run, ticket, input: record.inputText, reads } as const;
  shadows.queue.delete(request);
  shadows.active.set(run, {
    run,
    request,
    server: server.server,
    incarnation: server.incarnation,
    isProcessAlone,
    startedAt: now,
    testers,
    needed: profile === "basic" ? verdictsNeeded(testers) : vouching(domain.faultsTolerated),
    votes: new Map(),
    failure: undefined,
    failureDetail: "",
    order,
    againAt: now + ORDER_AGAIN_MS,
    limitMs: patienceMs,
    deadlineAt: now + patienceMs,
  });
  // What its process has done before is not the run's.
  lookAt(regulator, server, 0);
  note(regulator, request, { kind: "shadowStarted", attempt, server: server.server, testers });
  regulator.traffic.count("shadowRuns");
  sendTo(regulator, "execution-server", server.server, order);
}

/**
 * Where a run goes. What ends whole processes gets one of its own, so that its end says who did it; otherwise the least
 * loaded one, but not beside such a run.
 */
function chooseServer(
  regulator: Regulator,
  request: PendingRequest,
  domain: Domain,
  isProcessAlone: boolean,
): ExecutionServer | undefined {
  const { servers } = regulator.leases;
  const { shadows } = regulator.blame;
  const { now } = regulator.turn;
  const loadOf = ({ server, running }: ExecutionServer): number => running.size + shadows.at(server);
  const { processesAlone } = shadows;
  const mayRunAt = (candidate: ExecutionServer): boolean =>
    isProcessAlone
      ? candidate.server !== domain.holder && loadOf(candidate) === 0
      : !processesAlone.includes(candidate.server);
  // A process that has failed with it already has nothing new to say.
  const isStruck = ({ server, incarnation }: ExecutionServer): boolean =>
    request.strikes.has(`${server} ${incarnation}`);
  const fresh = servers.live.filter((candidate) => !isStruck(candidate));
  if (fresh.length === 0) {
    awaitFreshProcess(regulator, request);
    return undefined;
  }
  const since = shadows.stuckSince.get(request) ?? now;
  // Where there is no server but the holder, it has to do.
  const isLastResort = now - since >= FRESH_PROCESS_MS && shadows.active.size === 0;
  const possible = new Set(fresh.filter((candidate) => isLastResort || mayRunAt(candidate)));
  if (possible.size === 0) {
    shadows.stuckSince.set(request, since);
    return undefined;
  }
  // Not the holder where there is another: what crashes a server must not crash the one that serves everybody.
  const accusers = (shadows.accusers.get(request) ?? []).map(({ server }) => server);
  const avoid = new Set([domain.holder, request.blame?.server ?? "", ...accusers]);
  return servers.choose(now, regulator.dependencies.random, avoid, {
    isPossible: (each) => possible.has(each),
    loadOf,
  });
}

/**
 * Every live process has failed with the request already. Discarded ones come back as new processes; where none does in
 * time (a single execution server), one is replaced so that there is somebody to ask.
 */
function awaitFreshProcess(regulator: Regulator, request: PendingRequest): void {
  const { shadows } = regulator.blame;
  const { now } = regulator.turn;
  const since = shadows.stuckSince.get(request) ?? now;
  shadows.stuckSince.set(request, since);
  const [struck] = regulator.leases.servers.live;
  if (!struck || now - since < FRESH_PROCESS_MS) return;
  shadows.stuckSince.delete(request);
  const detail = "no other process could confirm its shadow run";
  const finding = { detector: "acceptance-test", check: "shadow-run", detail } as const;
  discardServer(regulator, struck, request.requestId, finding);
}

export function onShadowVerdict(regulator: Regulator, from: Sender, message: ShadowVerdictMessage): void {
  const run = regulator.blame.shadows.active.get(message.run);
  const mayBeOfFormer = regulator.leases.link.mayBeOfFormer(regulator.turn.now);
  if (!run && !mayBeOfFormer) {
    noteUnorderedResult(regulator, from.server, message);
    onUnknownRun(regulator, from, message);
  }
  if (!run?.testers.includes(from.server) || run.votes.has(from.server)) return;
  const { executionServer, ticketDigest } = message;
  if (
    executionServer !== run.server ||
    digestTicket(regulator.dependencies.hasher, run.order.ticket.body) !== ticketDigest
  ) {
    if (mayBeOfFormer) return;
    const { requestId } = run.request;
    const { attempt } = run.order.ticket.body;
    noteFabrication(
      regulator,
      { server: executionServer, reporter: from.server },
      { requestId, attempt },
      "a result for a shadow run it was not asked for",
    );
    return;
  }
  const { verdict, resultDigest } = message;
  run.votes.set(from.server, { verdict, resultDigest });
  const { attempt } = run.order.ticket.body;
  note(regulator, run.request, { kind: "shadowTested", attempt, server: from.server, verdict });
  conclude(regulator, run, false);
}

/** True when the message was about a shadow run. */
export function onShadowFailed(regulator: Regulator, from: Sender, message: ExecutionFailedMessage): boolean {
  if (message.run === undefined) return false;
  const run = regulator.blame.shadows.active.get(message.run);
  if (run?.server !== from.server || run.failure !== undefined) return true;
  run.failure = message.reason;
  run.failureDetail = message.detail;
  if (detectorOf(message.reason) === "deadline") {
    // Whether it computed, or only took its time, is not for its server to say.
    lookAt(regulator, run, 0);
    run.deadlineAt = regulator.turn.now + LOOK_PATIENCE_MS;
  } else conclude(regulator, run, false);
  return true;
}

/** What a node agent read of a late server, or of one that tries a request alone. */
export function onLooked(
  regulator: Regulator,
  { server, incarnation, reading }: Extract<TrafficRegulatorInput, { kind: "looked" }>,
): void {
  takeReading(regulator, { server, incarnation }, reading);
  for (const run of runsAt(regulator, server, incarnation))
    if (run.failure !== undefined) conclude(regulator, run, false);
}

/** Deadlines and repetitions of the runs under way; they are few. */
export function expireRuns(regulator: Regulator): void {
  for (const run of [...regulator.blame.shadows.active.values()]) {
    if (regulator.turn.now < run.deadlineAt) {
      if (run.failure === undefined) orderAgain(regulator, run);
    } else if (run.failure !== undefined) conclude(regulator, run, false);
    else if (!isStateFarmHeard(regulator, run.testers, run.needed)) again(regulator, run, 0);
    else if (!hasWitnesses(regulator, run)) orderAgain(regulator, run);
    else if (isRunLate(regulator, run)) conclude(regulator, run, true);
  }
}

/** False: its process was starved, or is being looked at; the run goes on. */
function isRunLate(regulator: Regulator, run: ShadowRun): boolean {
  const { startedAt, limitMs, request } = run;
  const work = { startedAt, limitMs, isOvertaken: NOT_OVERTAKEN };
  const lateness = judgeLate(regulator, run, work);
  if (lateness !== undefined && lateness !== "starved") return true;
  if (lateness === "starved") noteStarved(regulator, request);
  run.deadlineAt = regulator.turn.now + (lateness === "starved" ? POSTPONED_MS : LOOK_MS);
  return false;
}

/** The server that ran them is gone: nothing is known. */
export function dropRunsAt(regulator: Regulator, server: ServerName, incarnation: string): void {
  for (const run of runsAt(regulator, server, incarnation)) repeat(regulator, run);
}

/** The process died with nothing in it but this run: that counts against the request. */
export function strikeLoneRun(regulator: Regulator, { server, incarnation, running }: ExecutionServer): void {
  const [run, ...others] = runsAt(regulator, server, incarnation);
  if (!run || others.length > 0 || running.size > 0) return;
  run.request.strikes.set(`${server} ${incarnation}`, strikeKind("crash", PROCESS_GONE));
  run.request.hasFailedAlone = true;
  suspect(regulator, run.request);
  const detail = "the process ended with nothing else in it";
  noteShadowRun(regulator, run, { kind: "malformed", check: PROCESS_GONE, detail });
}

const runsAt = ({ blame: { shadows } }: Regulator, server: ServerName, incarnation: string): ShadowRun[] =>
  [...shadows.active.values()].filter((run) => run.server === server && run.incarnation === incarnation);

function conclude(regulator: Regulator, run: ShadowRun, timedOut: boolean): void {
  const { needed, testers, votes, failure, failureDetail } = run;
  const judgement = judgeShadow({ needed, testers, votes, timedOut, failureDetail, ...(failure ? { failure } : {}) });
  if (judgement.kind === "pending") return;
  noteJudgement(regulator, run, judgement);
  noteShadowRun(regulator, run, judgement);
  if (judgement.kind === "untestable" && ++run.request.untestable < UNTESTABLE_MAX) {
    repeat(regulator, run);
    return;
  }
  if (judgement.kind === "inconclusive") {
    if (judgement.serverFailed) {
      const { server, incarnation, request } = run;
      const detector = judgement.why === "timeout" ? "deadline" : "checksum-vote";
      request.strikes.set(`${server} ${incarnation}`, strikeKind(detector, judgement.why));
      request.hasFailedAlone = true;
      const finding = { detector, check: "shadow-run", detail: judgement.why } as const;
      regulator.blame.shadows.active.delete(run.run);
      discardServer(regulator, { server, incarnation }, request.requestId, finding);
    }
    repeat(regulator, run);
    return;
  }
  regulator.blame.shadows.active.delete(run.run);
  if (judgement.kind !== "malformed" || isConfirmed(regulator, run, judgement.check))
    attribute(regulator, run.request, judgement);
  else regulator.blame.shadows.queue.add(run.request);
  startRuns(regulator);
}

/**
 * One failing shadow run may be another intruder framing an innocent client (drill A31): a request is malformed
 * only when it failed on three distinct processes (ADR 0004).
 */
function isConfirmed(regulator: Regulator, run: ShadowRun, check: string): boolean {
  const { shadows } = regulator.blame;
  const { wanted } = regulator;
  const isSuspectCheck = failsSuspectCheck(regulator, run.request, check);
  // That a handler threw is only its server's word, so a second process has to confirm it.
  if (isSuspectCheck && run.failure !== "thrown") return true;
  const { request, server, incarnation, failure } = run;
  const { blame, strikes } = request;
  const detector = failure === undefined ? "acceptance-test" : detectorOf(failure);
  strikes.set(`${server} ${incarnation}`, strikeKind(detector, check));
  request.hasFailedAlone = true;
  if (detector === "deadline" && hasComputedAlone(regulator, run, run.startedAt, cpuMsOf(regulator, request)))
    request.computedAlone++;
  suspect(regulator, request);
  if (blame?.direct) strikes.set(`${blame.server} ${blame.incarnation}`, strikeKind(blame.detector, blame.check));
  shadows.accusers.set(request, [...(shadows.accusers.get(request) ?? []), { server, incarnation }]);
  if (strikes.size >= PROCESSES_OF_A_FAULT && (isSuspectCheck || isUnproven(regulator, request))) return true;
  return isStruckOut(strikes) || wanted?.strictPaper === true;
}

const cpuMsOf = (regulator: Regulator, { record, deadlineMs }: PendingRequest): number =>
  Math.min(deadlineMs, applicationOf(regulator, record).operationOf(record.operation)?.cpuMs ?? deadlineMs);

/** Runs it again elsewhere; what fails on enough distinct processes is malformed. */
function repeat(regulator: Regulator, run: ShadowRun): void {
  const { request } = run;
  const { shadows } = regulator.blame;
  const times = (shadows.inconclusive.get(request)?.times ?? 0) + 1;
  if (request.state === "shadowing" && request.hasFailedAlone && isStruckOut(request.strikes)) {
    shadows.active.delete(run.run);
    attribute(regulator, request, { kind: "malformed", check: "strikes", detail: "failed on distinct processes" });
  } else if (request.state === "shadowing" && times > INCONCLUSIVE_MAX) {
    // Nobody can be found guilty: it is dispatched again, in a worker of its own.
    noteAttribution(regulator, request, { guilty: "network", servers: [], check: "shadow-run", detail: "" });
    suspect(regulator, request);
    shadows.drop(request);
    regulator.blame.onward.advance(request, "innocent");
  } else again(regulator, run, 1);
}

/** Members refuse what is void, or wait for it until the run's time is over. */
const mayLackReads = ({ turn: { now } }: Regulator, { failure, deadlineAt }: ShadowRun): boolean =>
  failure === undefined ? now >= deadlineAt : failure === "stale" || failure === "refused";

/** `counted` 0: the infrastructure was at fault, and the run says nothing at all. */
function again(regulator: Regulator, run: ShadowRun, counted: 0 | 1): void {
  const { request } = run;
  const { shadows } = regulator.blame;
  shadows.active.delete(run.run);
  if (request.state !== "shadowing") return;
  // The versions the failed attempt read have become void with it: from now on on the newest.
  if (request.blame && request.blame.reads.length > 0 && mayLackReads(regulator, run))
    request.blame = { ...request.blame, reads: [], areReadsVoid: true };
  const times = (shadows.inconclusive.get(request)?.times ?? 0) + counted;
  shadows.inconclusive.set(request, { times, notBefore: regulator.turn.now + PAUSE_MS * times });
  shadows.queue.add(request);
  startRuns(regulator);
}
