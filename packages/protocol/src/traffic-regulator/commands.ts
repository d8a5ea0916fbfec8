/**
 * Handles the configuration manager's commands: new configuration, reviews of quarantined requests, and reads of the
 * logs.
 */
import {
  type QuarantineOrderMessage,
  type ReadLogMessage,
  type RegulatorConfigurationMessage,
  REPAIR_PRINCIPAL,
  type RequestId,
  type RequestTraceSeen,
  type ReviewDecision,
  type ServerName,
  trimOldest,
} from "@redoubt/shared";
import { admit } from "./admission/index.ts";
import {
  applyVersionChoice,
  block,
  learn,
  loseAttempts,
  onProcessGone,
  reportVersions,
  restoreChoice,
  review,
  slowdownBy,
  startRuns,
  unblock,
  takeOverInPlace,
} from "./attribution/index.ts";
import { append, publish, sendTo } from "./context.ts";
import { considerLearning, withdrawLessons } from "./learning/index.ts";
import { reviewPlacement, sendTicketKeys } from "./leases/index.ts";
import {
  dispatchWaiting,
  endHold,
  onCancelRequest,
  pendingOf,
  readmit,
  screenConfiguration,
  startRerun,
  statusOf,
} from "./lifecycle/index.ts";
import { searchLog } from "./log-search.ts";
import { reportEvent } from "./logs/index.ts";
import { effectsOf, planReview, type ReviewPlan } from "./review-plan.ts";
import type { RegulatorState } from "./state.ts";

const ORDERS_KEPT_MAX = 1_000;
const PAGE_ENTRIES_MAX = 500;
const PAGE_CHARACTERS_MAX = 1_000_000;
const PAYLOAD_SHOWN_MAX = 16_384;

export function onConfiguration(regulator: RegulatorState, sent: RegulatorConfigurationMessage): void {
  regulator.lifecycle.hasHeardManager = true;
  if (regulator.wanted && sent.version < regulator.wanted.version) return;
  configure(regulator, screenConfiguration(regulator, sent));
}

export function configure(regulator: RegulatorState, configuration: RegulatorConfigurationMessage): void {
  const isSwitch = configuration.application?.afterStep !== undefined;
  // The manager resends its configuration, so only changes are journalled.
  const isNews = !regulator.wanted || contentOf(regulator.wanted) !== contentOf(configuration);
  // Queued requests were validated and sealed for the outgoing version.
  if (configuration.application?.current !== regulator.wanted?.application?.current)
    for (const turn of regulator.lifecycle.scheduler.takeAll(regulator.step.now)) admit(regulator, turn.request, turn);
  applyConfiguration(regulator, configuration);
  const durability = configuration.pausedFor !== undefined || isSwitch ? "synced" : "written";
  if (isNews) append(regulator, { kind: "configuration", configuration }, durability);
  // Requests wait until the manager has the answer.
  if (isSwitch) reportVersions(regulator);
}

const contentOf = (configuration: RegulatorConfigurationMessage): string =>
  JSON.stringify({ ...configuration, version: 0 });

/** Restores a journalled configuration without its side effects. */
export function restoreConfiguration(regulator: RegulatorState, configuration: RegulatorConfigurationMessage): void {
  regulator.wanted = configuration;
  regulator.leases.link.masters = configuration.masters;
  regulator.admission.clients.configure(configuration.clients);
  takeAllowed(regulator, configuration);
  regulator.admission.rules.configure(configuration.rules);
  regulator.lifecycle.scheduler.callers.policies.configure(configuration.loadPolicies);
  restoreChoice(regulator, configuration.application);
  regulator.leases.servers.configure(configuration.executionServers, regulator.step.wall);
}

export function applyConfiguration(regulator: RegulatorState, configuration: RegulatorConfigurationMessage): void {
  const membersBefore = regulator.wanted?.members.join();
  regulator.wanted = configuration;
  regulator.leases.link.masters = configuration.masters;
  regulator.admission.clients.configure(configuration.clients);
  takeAllowed(regulator, configuration);
  regulator.admission.rules.configure(configuration.rules);
  regulator.lifecycle.scheduler.callers.policies.configure(configuration.loadPolicies);
  applyVersionChoice(regulator, configuration.application);
  const gone = regulator.leases.servers.configure(configuration.executionServers, regulator.step.wall);
  for (const process of gone) {
    // A replaced process exited for an unknown reason. One without a successor was removed by the manager.
    const isReplaced = configuration.executionServers.some(({ server }) => server === process.server);
    if (isReplaced) onProcessGone(regulator, process, "replaced by the configuration manager");
    else loseAttempts(regulator, process);
  }
  if (membersBefore !== configuration.members.join()) sendTicketKeys(regulator);
  const part = configuration.pausedFor === undefined ? pendingOf(regulator, REPAIR_PRINCIPAL) : undefined;
  if (part)
    onCancelRequest(regulator, { kind: "cancelRequest", requestId: part.requestId, by: "the end of its repair" });
  reviewPlacement(regulator);
  dispatchWaiting(regulator);
  startRuns(regulator);
}

/** The default for journals that predate the allow list. */
const NOBODY = { principals: [], addresses: [] } as const;

const takeAllowed = (
  { attribution: { quarantine } }: RegulatorState,
  { allowed = NOBODY }: RegulatorConfigurationMessage,
): void => quarantine.allow(allowed);

export function onQuarantineOrder(
  regulator: RegulatorState,
  manager: ServerName,
  { order, action }: QuarantineOrderMessage,
): void {
  if (regulator.orders.has(order)) return;
  rememberCommand(regulator, order);
  if (action.kind === "block") {
    const { kind: _kind, ...what } = action;
    block(regulator, what, order);
    return;
  }
  if (action.kind === "decide") {
    const plan = planReview(regulator, action.decision);
    const effects = effectsOf(regulator, plan);
    if ((action.previewId ?? effects.previewId) === effects.previewId)
      carryOut(regulator, action.decision, plan, order);
    const { counts } = regulator.logs;
    sendTo(regulator, "configuration-manager", manager, {
      kind: "logPage",
      query: order,
      entries: [],
      counts,
      effects,
    });
    return;
  }
  const decision = action.kind === "unblock" ? action : { ...action, requestIds: [action.requestId] };
  const plan = planReview(regulator, decision);
  if (plan.evicted.length + plan.skipped.length === 0) carryOut(regulator, decision, plan, order);
  else publish(regulator, { kind: "alarm", what: `order ${order} names a request that is not in L1`, from: "" });
}

const STATE_AFTER = { release: "released", confirm: "confirmed", reopen: "new" } as const;

/** The review states are reported after blocks and signatures: a manager that has the last of them has everything. */
function carryOut(regulator: RegulatorState, { kind }: ReviewDecision, plan: ReviewPlan, order: string): void {
  for (const { signature } of plan.revoked) {
    append(regulator, { kind: "signatureRevoked", signature });
    regulator.attribution.quarantine.revoke(signature);
  }
  for (const what of plan.unblocks) unblock(regulator, what, order);
  for (const what of plan.blocks) block(regulator, what, order);
  for (const signature of plan.learned) learn(regulator, signature);
  if (kind === "unblock") return;
  const requests = [...plan.entries, ...plan.evicted.map((requestId) => ({ requestId, clientId: "" }))];
  const runIds = new Map(plan.runs.map(({ entry, runsAs }) => [entry.requestId, runsAs]));
  for (const [index, { requestId, clientId }] of requests.entries()) {
    const signatures = index === 0 ? plan.revoked.map(({ signature }) => signature) : [];
    if (kind === "release") reportEvent(regulator, { kind: "requestExonerated", requestId, clientId, signatures });
    if (kind === "release") withdrawLessons(regulator, requestId);
    // A rejection says nothing about the sender, so a corrected version may still clear it.
    if (kind === "reject") reportEvent(regulator, { kind: "quarantineChanged", requestId, state: "rejected", order });
    else review(regulator, requestId, STATE_AFTER[kind], order, runIds.get(requestId));
  }
  for (const entry of plan.entries)
    if (kind === "confirm" || (kind === "reopen" && entry.review === "released" && entry.blamed))
      considerLearning(regulator, entry);
  for (const held of plan.rejected) endHold(regulator, held);
  for (const { entry, runsAs } of plan.runs) {
    // A released request runs under its own ID, so it runs at most once even if the command is repeated.
    const held = regulator.logs.held.get(entry.requestId);
    const request = held && readmit(regulator, held);
    if (!request) startRerun(regulator, regulator.logs.laterRuns.identityOfRun(entry, runsAs), entry);
    // The reviewer may have deployed a fix for it.
    else if (request.record.applicationVersion !== regulator.application.version) takeOverInPlace(regulator, request);
  }
}

export function rememberCommand(regulator: RegulatorState, order: string): void {
  regulator.orders.add(order);
  trimOldest(regulator.orders, ORDERS_KEPT_MAX);
}

export function onReadLog(regulator: RegulatorState, manager: ServerName, message: ReadLogMessage): void {
  const limit = Math.max(0, Math.min(PAGE_ENTRIES_MAX, Math.trunc(message.limit)));
  const entries: Readonly<Record<string, unknown>>[] = [];
  let characters = 0;
  for (const entry of entriesOf(regulator, message, limit)) {
    characters += JSON.stringify(entry).length;
    if (characters > PAGE_CHARACTERS_MAX) break;
    entries.push(entry);
  }
  sendTo(regulator, "configuration-manager", manager, {
    kind: "logPage",
    query: message.query,
    entries,
    counts: regulator.logs.counts,
  });
}

/** Newest first (L3: oldest first). */
function entriesOf(
  regulator: RegulatorState,
  message: ReadLogMessage,
  limit: number,
): Readonly<Record<string, unknown>>[] {
  const { logs } = regulator;
  const { log, requestId, clientId, filter } = message;
  if (limit === 0 && requestId === undefined) return [];
  if (filter !== undefined) return searchLog(regulator, message, filter, limit);
  // A query for one request also returns its trace.
  const trace = requestId === undefined ? undefined : traceOf(regulator, requestId);
  if (log === "L2") {
    const entries = requestId === undefined ? logs.newestVerified(limit, { clientId }) : [logs.verified(requestId)];
    return entries.filter((entry) => entry !== undefined).map((entry) => ({ ...entry, ...trace }));
  }
  if (log === "L1") {
    const entries = requestId === undefined ? logs.newestMalformed(limit, clientId) : [logs.malformed(requestId)];
    const quarantined = entries
      .filter((entry) => entry !== undefined)
      .map((entry) => ({
        ...entry,
        inputText: entry.inputText.slice(0, PAYLOAD_SHOWN_MAX),
        ...slowdownBy(regulator, entry),
        status: statusOf(regulator, entry),
        ...trace,
      }));
    const unqualified = requestId === undefined ? logs.newestInvalid(limit, clientId) : [];
    return [...quarantined, ...unqualified.map((entry) => ({ ...entry }))].slice(0, limit);
  }
  const isWanted = ({ record }: { record: { clientId: string } }) =>
    clientId === undefined || record.clientId === clientId;
  const pending =
    requestId === undefined ? [...logs.allPending()].filter(isWanted).slice(0, limit) : [logs.pending(requestId)];
  return pending
    .filter((request) => request !== undefined)
    .map(({ record, state, attempt, current, suspect, lostAttempts, withheldFor, withheldAs }) => ({
      ...record,
      ...(withheldFor !== undefined && { withheldFor, status: withheldAs?.status }),
      inputText: record.inputText.slice(0, PAYLOAD_SHOWN_MAX),
      state,
      attempt,
      executionServer: current?.server ?? "",
      suspect,
      lostAttempts,
      ...trace,
    }));
}

function traceOf(
  { logs, logs: { traces } }: RegulatorState,
  requestId: RequestId,
): { readonly trace: RequestTraceSeen } | undefined {
  const trace = logs.pending(requestId)?.trace ?? traces.of(requestId);
  return trace && { trace: trace.seen };
}
