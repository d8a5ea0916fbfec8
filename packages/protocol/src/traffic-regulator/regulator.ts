/**
 * One step of the regulator: route the input to its handler, run due timers, judge the requests that received votes,
 * then send the batched messages. `index.ts` shows the path of a request.
 */
import { assert, isDryRunId, type ToTrafficRegulator, unreachable } from "@redoubt/shared";
import type { Sender } from "../core.ts";
import { normaliseAddress } from "./addresses.ts";
import { admit, advanceQueue, lookUp } from "./admission/index.ts";
import {
  advanceDryRuns,
  continueAudits,
  continueInquiries,
  isFlooding,
  isInvented,
  noteMember,
  onApplicationLoaded,
  onCpuReading,
  onDryRunFailed,
  onEvidence,
  onExecutionFailed,
  onRefusalReport,
  onServerGone,
  onShadowFailed,
  onShadowVerdict,
  RefusalTally,
} from "./attribution/index.ts";
import { restoreCheckpoint, takeCheckpoint } from "./checkpoint.ts";
import { configure, onConfiguration, onQuarantineOrder, onReadLog, restoreConfiguration } from "./commands.ts";
import { onQuestion } from "./questions.ts";
import { append, sendTo } from "./context.ts";
import { advanceLearning, onSignatureQuestion } from "./learning/index.ts";
import { noteHeard, onKeyAsked, sendEpochChanges } from "./leases/index.ts";
import {
  advanceDerivedReads,
  advancePins,
  chooseHolder,
  isAdmitting,
  judgeAndAct,
  markActivity,
  neededReplicas,
  onAcceptance,
  onAnswer,
  onCancelRequest,
  onForgottenRequest,
  onLeaseConfirmed,
  onOutcomes,
  onPinned,
  onPrimaryIs,
  onShortcutIs,
  onReadAnswer,
  onStream,
  onTesterAsked,
  overdueMs,
  reconcileRecord,
  runDueTimers,
  runMaintenance,
  sendOutcomeQuestions,
} from "./lifecycle/index.ts";
import { begin, replay } from "./recovery.ts";
import { onReplayRequest } from "./replays.ts";
import { createRegulatorState, type RegulatorState } from "./state.ts";
import type {
  TrafficRegulator,
  TrafficRegulatorConfiguration,
  TrafficRegulatorDependencies,
  TrafficRegulatorEffect,
  TrafficRegulatorInput,
} from "./types.ts";

const ASKS_PER_MESSAGE = 512;

export function createTrafficRegulator(
  dependencies: TrafficRegulatorDependencies,
  configuration: TrafficRegulatorConfiguration,
): TrafficRegulator {
  const regulator = createRegulatorState(dependencies, configuration);
  const refusals = new RefusalTally();

  const step = (input: TrafficRegulatorInput): TrafficRegulatorEffect[] => {
    regulator.step.now = input.now;
    regulator.step.wall = input.wall;
    regulator.step.effects = [];
    if (!regulator.started) {
      loadJournal(regulator, configuration, input);
      if (!regulator.started) return regulator.step.effects;
    } else route(regulator, refusals, input);
    const recorded = reconcileRecord(regulator);
    if (recorded) configure(regulator, recorded);
    if (isNews(input)) markActivity(regulator);
    runDueTimers(regulator);
    continueAudits(regulator);
    continueInquiries(regulator);
    runMaintenance(regulator);
    advanceDryRuns(regulator);
    judgeAll(regulator);
    advanceQueue(regulator, admit);
    advanceLearning(regulator);
    advanceDerivedReads(regulator);
    advancePins(regulator);
    flush(regulator);
    return regulator.step.effects;
  };

  return {
    step,
    checkpoint: () => (regulator.started || succeeds(regulator) ? takeCheckpoint(regulator) : undefined),
    get wakeAt() {
      return regulator.started ? wakeAt(regulator) : undefined;
    },
    get load() {
      return regulator.lifecycle.scheduler.callers.report(regulator.step.now);
    },
    get holdPressures() {
      return regulator.logs.held.capacity.report(regulator.step.now);
    },
    get conflicts() {
      return regulator.logs.conflicts.report(regulator.step.now);
    },
    get ready() {
      return isAdmitting(regulator);
    },
    get isBelowQuorum() {
      return regulator.lifecycle.quorum.isMissing;
    },
    get neededReplicas() {
      return neededReplicas(regulator);
    },
    get stalledMs() {
      return overdueMs(regulator);
    },
    get requestTotals() {
      return regulator.traffic.requestTotals;
    },
    get applicationVersion() {
      return regulator.application.version;
    },
    get configurationVersion() {
      // An old number makes the manager send its configuration again.
      return regulator.lifecycle.hasHeardManager ? (regulator.wanted?.version ?? 0) : 0;
    },
    get epoch() {
      return regulator.epoch;
    },
    get erasures() {
      return regulator.logs.erasures;
    },
    get lastErasure() {
      return regulator.logs.erased.number;
    },
    get clientReplies() {
      return regulator.logs.clientReplies;
    },
    get logs() {
      return regulator.logs.counts;
    },
    describe: (requestId) => {
      const log = regulator.logs.which(requestId);
      return log && { log, state: regulator.logs.pending(requestId)?.state ?? "ended" };
    },
    clientOf: (credentialDigest) => regulator.admission.clients.find({ credentialDigest, address: "" })?.id,
    isBlocked: ({ principal, address }) =>
      (principal !== undefined &&
        regulator.attribution.quarantine.isPrincipalBlocked(principal, regulator.step.wall)) ||
      (address !== undefined &&
        regulator.attribution.quarantine.isAddressBlocked(normaliseAddress(address), regulator.step.wall)),
    placement: () => regulator.leases.placement.export(),
  };
}

const wakeAt = ({ attribution, learning, lifecycle, logs, step }: RegulatorState): number =>
  Math.min(
    attribution.audits.wakeAt,
    attribution.inquiries.wakeAt,
    learning.wakeAt,
    attribution.dryRuns.wakeAt,
    lifecycle.maintenanceAt,
    lifecycle.scheduler.wakeAt(step.now),
    lifecycle.dispatches.wakeAt,
    lifecycle.reads.wakeAt,
    lifecycle.reads.pinsWakeAt,
    lifecycle.deadlines.next ?? Number.POSITIVE_INFINITY,
    logs.facts.wakeAt(step.now) ?? Number.POSITIVE_INFINITY,
  );

function isNews(input: TrafficRegulatorInput): boolean {
  if (input.kind !== "message") return input.kind !== "tick";
  return input.message.kind !== "stream" || input.message.slots.length > 0;
}

/** Applies the checkpoint and journal. Nothing is sent before the start. */
function loadJournal(
  regulator: RegulatorState,
  { initial }: TrafficRegulatorConfiguration,
  input: TrafficRegulatorInput,
): void {
  if (initial && regulator.wanted === undefined) restoreConfiguration(regulator, initial);
  if (input.kind === "restore") restoreCheckpoint(regulator, input.checkpoint, input.through);
  else if (input.kind === "succeed") succeed(regulator, input);
  else if (input.kind === "replay") {
    assert(input.first === regulator.records, "records are replayed in order and without a gap");
    replay(regulator, input.records);
  } else {
    assert(input.kind === "start", "a regulator is started before anything else");
    replay(regulator, input.durable);
    begin(regulator);
  }
}

/** A standby that is taking over has complete state before it starts, and checkpoints it first. */
const succeeds = ({ leases }: RegulatorState): boolean => leases.link.replaces !== undefined;

function succeed(
  regulator: RegulatorState,
  { epoch, records }: Extract<TrafficRegulatorInput, { kind: "succeed" }>,
): void {
  if (!regulator.started) {
    regulator.records = records;
    regulator.logs.facts.skip(epoch);
  }
  regulator.leases.link.replace(epoch);
}

function route(regulator: RegulatorState, refusals: RefusalTally, input: TrafficRegulatorInput): void {
  switch (input.kind) {
    case "start":
    case "restore":
    case "replay":
    case "recordRead":
    case "recordRepaired":
      throw new Error(`${input.kind} of a regulator that has started`);
    case "message":
      routeMessage(regulator, refusals, input.from, input.message);
      return;
    case "admit":
      admit(regulator, input);
      return;
    case "succeed":
      succeed(regulator, input);
      return;
    case "looked":
      onCpuReading(regulator, input);
      return;
    case "abandoned":
      abandon(regulator, input.exchange);
      return;
    case "loaded":
      onApplicationLoaded(regulator, input.application);
      return;
    case "lookUp":
      lookUp(regulator, input);
      return;
    case "tick":
      return;
    default:
      unreachable(input);
  }
}

function abandon(regulator: RegulatorState, exchange: string): void {
  const request = regulator.logs.exchanges.get(exchange);
  if (!request) return;
  regulator.logs.exchanges.delete(exchange);
  const index = request.exchanges.findIndex((waiting) => waiting.exchange === exchange);
  if (index >= 0) request.exchanges.splice(index, 1);
}

/** Routes by the sender's component, which the link authenticates. This checks the sender table a second time. */
function routeMessage(
  regulator: RegulatorState,
  refusals: RefusalTally,
  from: Sender,
  message: ToTrafficRegulator,
): void {
  regulator.traffic.countEdge(from.component, "traffic-regulator");
  switch (from.component) {
    case "state-replica":
      noteHeard(regulator, from.server);
      if (message.kind === "answer") onAnswer(regulator, from, message);
      else if (message.kind === "readAnswer") onReadAnswer(regulator, from.server, message);
      else if (message.kind === "pinned") onPinned(regulator, from.server, message);
      else if (message.kind === "askTicketKey") onKeyAsked(regulator, from.server, message);
      else if (message.kind === "askTester") onTesterAsked(regulator, from.server, message);
      else if (message.kind === "refusalReport") {
        onForgottenRequest(regulator, refusals, from.server, message);
        onRefusalReport(regulator, refusals, from, message);
      } else if (message.kind === "evidenceReport") onEvidence(regulator, from, message);
      else if (message.kind === "shadowVerdict") onShadowVerdict(regulator, from, message);
      return;
    case "acceptance-test-server":
      regulator.leases.heard.set(from.server, regulator.step.now);
      if (message.kind === "acceptance") onAcceptance(regulator, from, message);
      else if (message.kind === "shadowVerdict") onShadowVerdict(regulator, from, message);
      return;
    case "execution-server":
      if (message.kind !== "executionFailed" || isFlooding(regulator, from, message)) return;
      if (isDryRunId(message.requestId)) onDryRunFailed(regulator, from, message);
      else if (!isInvented(regulator, from, message) && !onShadowFailed(regulator, from, message))
        onExecutionFailed(regulator, from, message);
      return;
    case "state-master":
      if (message.kind === "stream") onStream(regulator, message);
      else if (message.kind === "outcomes") onOutcomes(regulator, message);
      else if (message.kind === "primaryIs" && message.round !== undefined) onLeaseConfirmed(regulator, message);
      else if (message.kind === "primaryIs" && message.shortcut) onShortcutIs(regulator, message);
      else if (message.kind === "primaryIs") onPrimaryIs(regulator, message);
      else if (message.kind === "memberMisbehaved") noteMember(regulator, from.server, message);
      return;
    case "configuration-manager":
      if (message.kind === "regulatorConfiguration") onConfiguration(regulator, message);
      else if (message.kind === "serverGone") onServerGone(regulator, message);
      else if (message.kind === "quarantineOrder") onQuarantineOrder(regulator, from.server, message);
      else if (message.kind === "signatureQuestion") onSignatureQuestion(regulator, from.server, message);
      else if (message.kind === "regulatorQuestion") onQuestion(regulator, from.server, message);
      else if (message.kind === "readLog") onReadLog(regulator, from.server, message);
      else if (message.kind === "replayRequest") onReplayRequest(regulator, from.server, message);
      else if (message.kind === "cancelRequest") onCancelRequest(regulator, message);
      else if (message.kind === "factsAcknowledged" && regulator.logs.facts.acknowledge(message.through))
        append(regulator, { kind: "factsAcknowledged", through: message.through });
      return;
    default:
      return;
  }
}

/** Judging one request may unblock others, so this repeats until none is left. */
function judgeAll(regulator: RegulatorState): void {
  for (const request of regulator.lifecycle.toJudge) {
    regulator.lifecycle.toJudge.delete(request);
    judgeAndAct(regulator, request);
  }
}

/** Sends the messages batched during the step. */
function flush(regulator: RegulatorState): void {
  regulator.lifecycle.dispatches.flush(regulator);
  sendEpochChanges(regulator, chooseHolder);
  sendOutcomeQuestions(regulator);
  for (const [member, asks] of regulator.leases.asks) {
    const requests = [...asks.values()];
    for (let from = 0; from < requests.length; from += ASKS_PER_MESSAGE)
      sendTo(regulator, "state-replica", member, {
        kind: "answerAgain",
        requests: requests.slice(from, from + ASKS_PER_MESSAGE),
      });
  }
  if (regulator.leases.asks.size > 0) regulator.leases.asks.clear();
  const facts = regulator.logs.facts.due(regulator.step.now);
  if (facts)
    for (const manager of regulator.settings.managers) sendTo(regulator, "configuration-manager", manager, facts);
}
