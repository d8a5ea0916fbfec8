/**
 * A step of the regulator routes its input to the rooms, then judges the requests that gained something, then sends what was
 * collected. The way of a request is drawn in `index.ts`.
 */
import { assert, type ToTrafficRegulator, unreachable } from "@redoubt/shared";
import type { Sender } from "../core.ts";
import { normaliseAddress } from "./addresses.ts";
import {
  continueAudits,
  isFlooding,
  isInvented,
  noteMember,
  onEvidence,
  onExecutionFailed,
  onLooked,
  onRefusalReport,
  onServerGone,
  onShadowFailed,
  onShadowVerdict,
  RefusalTally,
  takeLoaded,
} from "./attribution/index.ts";
import { restoreCheckpoint, takeCheckpoint } from "./checkpoint.ts";
import { append, sendTo } from "./context.ts";
import { admit, lookUp } from "./admission/index.ts";
import { noteHeard, onKeyAsked, sendWishes } from "./leases/index.ts";
import { onConfiguration, onQuarantineOrder, onReadLog, restoreConfiguration } from "./commands.ts";
import { begin, replay } from "./recovery.ts";
import { openRegulator, type Regulator } from "./state.ts";
import type {
  TrafficRegulator,
  TrafficRegulatorConfiguration,
  TrafficRegulatorDependencies,
  TrafficRegulatorEffect,
  TrafficRegulatorInput,
} from "./types.ts";
import {
  chooseHolder,
  isAdmitting,
  judgeAndAct,
  keepHouse,
  onAcceptance,
  onAnswer,
  onOutcomes,
  onPrimaryIs,
  onStream,
  onTesterAsked,
  overdueMs,
  sendOutcomeQuestions,
  stir,
  takeDue,
} from "./lifecycle/index.ts";

const ASKS_PER_MESSAGE = 512;

export function createTrafficRegulator(
  dependencies: TrafficRegulatorDependencies,
  configuration: TrafficRegulatorConfiguration,
): TrafficRegulator {
  const regulator = openRegulator(dependencies, configuration);
  const refusals = new RefusalTally();

  const step = (input: TrafficRegulatorInput): TrafficRegulatorEffect[] => {
    regulator.turn.now = input.now;
    regulator.turn.wall = input.wall;
    regulator.turn.effects = [];
    if (!regulator.started) {
      takeJournal(regulator, configuration, input);
      if (!regulator.started) return regulator.turn.effects;
    } else route(regulator, refusals, input);
    if (isNews(input)) stir(regulator);
    takeDue(regulator);
    continueAudits(regulator);
    keepHouse(regulator);
    judgeAll(regulator);
    flush(regulator);
    return regulator.turn.effects;
  };

  return {
    step,
    checkpoint: () => (regulator.started || succeeds(regulator) ? takeCheckpoint(regulator) : undefined),
    get wakeAt() {
      if (!regulator.started) return undefined;
      const facts = regulator.logs.facts.wakeAt(regulator.turn.now) ?? Number.POSITIVE_INFINITY;
      return Math.min(
        regulator.blame.audits.wakeAt,
        regulator.way.housekeepingAt,
        regulator.way.deadlines.next ?? Number.POSITIVE_INFINITY,
        facts,
      );
    },
    get ready() {
      return isAdmitting(regulator);
    },
    get isBelowQuorum() {
      return regulator.way.quorum.isMissing;
    },
    get stalledMs() {
      return overdueMs(regulator);
    },
    get applicationVersion() {
      return regulator.application.version;
    },
    get configurationVersion() {
      return regulator.wanted?.version ?? 0;
    },
    get epoch() {
      return regulator.epoch;
    },
    get logs() {
      return regulator.logs.counts;
    },
    describe: (requestId) => {
      const log = regulator.logs.which(requestId);
      return log && { log, state: regulator.logs.pending(requestId)?.state ?? "ended" };
    },
    isBlocked: ({ principal, address }) =>
      (principal !== undefined && regulator.blame.quarantine.isPrincipalBlocked(principal, regulator.turn.wall)) ||
      (address !== undefined &&
        regulator.blame.quarantine.isAddressBlocked(normaliseAddress(address), regulator.turn.wall)),
    placement: () => regulator.leases.placement.export(),
  };
}

function isNews(input: TrafficRegulatorInput): boolean {
  if (input.kind !== "message") return input.kind !== "tick";
  return input.message.kind !== "stream" || input.message.slots.length > 0;
}

/** Whatever came in before is taken in; nothing leaves before the start. */
function takeJournal(
  regulator: Regulator,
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

/** What it has taken in is whole although it has not started: a backup keeps it before it takes over. */
const succeeds = ({ leases }: Regulator): boolean => leases.link.replaces !== undefined;

function succeed(regulator: Regulator, { epoch, records }: Extract<TrafficRegulatorInput, { kind: "succeed" }>): void {
  if (!regulator.started) {
    regulator.records = records;
    regulator.logs.facts.skip(epoch);
  }
  regulator.leases.link.replace(epoch);
}

function route(regulator: Regulator, refusals: RefusalTally, input: TrafficRegulatorInput): void {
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
      onLooked(regulator, input);
      return;
    case "abandoned":
      abandon(regulator, input.exchange);
      return;
    case "loaded":
      takeLoaded(regulator, input.application);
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

function abandon(regulator: Regulator, exchange: string): void {
  const request = regulator.logs.exchanges.get(exchange);
  if (!request) return;
  regulator.logs.exchanges.delete(exchange);
  const index = request.exchanges.findIndex((waiting) => waiting.exchange === exchange);
  if (index >= 0) request.exchanges.splice(index, 1);
}

/** The sender's component is authenticated by the link, and so checked again here: one table, two places. */
function routeMessage(regulator: Regulator, refusals: RefusalTally, from: Sender, message: ToTrafficRegulator): void {
  regulator.traffic.countEdge(from.component, "traffic-regulator");
  switch (from.component) {
    case "state-replica":
      noteHeard(regulator, from.server);
      if (message.kind === "answer") onAnswer(regulator, from, message);
      else if (message.kind === "askTicketKey") onKeyAsked(regulator, from.server, message);
      else if (message.kind === "askTester") onTesterAsked(regulator, from.server, message);
      else if (message.kind === "refusalReport") onRefusalReport(regulator, refusals, from, message);
      else if (message.kind === "evidenceReport") onEvidence(regulator, from, message);
      else if (message.kind === "shadowVerdict") onShadowVerdict(regulator, from, message);
      return;
    case "acceptance-test-server":
      regulator.leases.heard.set(from.server, regulator.turn.now);
      if (message.kind === "acceptance") onAcceptance(regulator, from, message);
      else if (message.kind === "shadowVerdict") onShadowVerdict(regulator, from, message);
      return;
    case "execution-server":
      if (message.kind !== "executionFailed" || isFlooding(regulator, from, message)) return;
      if (isInvented(regulator, from, message) || onShadowFailed(regulator, from, message)) return;
      onExecutionFailed(regulator, from, message);
      return;
    case "state-master":
      if (message.kind === "stream") onStream(regulator, message);
      else if (message.kind === "outcomes") onOutcomes(regulator, message);
      else if (message.kind === "primaryIs") onPrimaryIs(regulator, message);
      else if (message.kind === "memberMisbehaved") noteMember(regulator, from.server, message);
      return;
    case "configuration-manager":
      if (message.kind === "regulatorConfiguration") onConfiguration(regulator, message);
      else if (message.kind === "serverGone") onServerGone(regulator, message);
      else if (message.kind === "quarantineOrder") onQuarantineOrder(regulator, from.server, message);
      else if (message.kind === "readLog") onReadLog(regulator, from.server, message);
      else if (message.kind === "factsAcknowledged" && regulator.logs.facts.acknowledge(message.through))
        append(regulator, { kind: "factsAcknowledged", through: message.through });
      return;
    default:
      return;
  }
}

/** Judging one request may settle what others wait for: until nobody gains anything any more. */
function judgeAll(regulator: Regulator): void {
  for (const request of regulator.way.toJudge) {
    regulator.way.toJudge.delete(request);
    judgeAndAct(regulator, request);
  }
}

/** What the step collected leaves together. */
function flush(regulator: Regulator): void {
  sendWishes(regulator, chooseHolder);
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
  const facts = regulator.logs.facts.due(regulator.turn.now);
  if (facts.length > 0)
    for (const manager of regulator.settings.managers)
      sendTo(regulator, "configuration-manager", manager, { kind: "regulatorFacts", facts });
}
