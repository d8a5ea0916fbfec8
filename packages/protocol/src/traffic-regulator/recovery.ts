/**
 * Crash recovery (docs/internals/protocol.md §7). Replaying the journal from the newest checkpoint restores L1, L2, L3, blocks,
 * signatures and unacknowledged events. Whatever a record changes here must also be saved by `checkpoint.ts`.
 *
 * A recovered request is dispatched only after its domain has an epoch newer than this regulator's takeover and the
 * masters have reported what they know about it.
 */
import { isEndUser, type RequestId } from "@redoubt/shared";
import { GENESIS_OPERATION } from "../application-port.ts";
import type { DamagedRecord } from "../core.ts";
import {
  applicationOf,
  noteRecovered,
  noteSanction,
  restoreRestrictions,
  restoreVersions,
} from "./attribution/index.ts";
import { rememberCommand, restoreConfiguration } from "./commands.ts";
import { applyLearningChange, eraseBefore, eraseRequests, noteVerified } from "./learning/index.ts";
import { assign, findAccess, forgetAmbiguous } from "./leases/index.ts";
import { enter, makePending } from "./lifecycle/index.ts";
import { note, type PendingRequest, RERUN_KEY_PREFIX } from "./logs/index.ts";
import type { RegulatorState } from "./state.ts";
import type { AdmittedRecord, QuarantinedRecord, RegulatorRecord } from "./types.ts";

/** Number of recent replies searched for a write, which every member must hold. */
const RECENT = 64;

/** Applies records in order. Nothing acts on them until {@link begin}. */
export function replay(regulator: RegulatorState, records: readonly (RegulatorRecord | DamagedRecord)[]): void {
  for (const record of records) {
    // No peer can supply the record, and later records would be misread without it.
    if (record.kind === "damaged") throw new Error(`record ${regulator.records} of the journal is damaged`);
    applyRecord(regulator, record);
    regulator.records += 1;
  }
}

/** Starts the regulator once the journal has been replayed. */
export function begin(regulator: RegulatorState): void {
  regulator.started = true;
  regulator.leases.link.hasLedBefore = regulator.records > 0;
  restoreRestrictions(regulator);
  for (const entry of regulator.logs.allOfL1()) noteSanction(regulator.attribution.slowdowns, entry);
  for (const request of regulator.logs.allPending()) {
    note(regulator, request, { kind: "restored" });
    enter(regulator, request);
  }
  const written = regulator.logs
    .newestVerified(RECENT)
    .find(({ operation }) => !regulator.applications.isReadOnly(operation));
  if (written) regulator.leases.lastReleased = { requestId: written.requestId, attempt: 1 };
}

export function applyRecord(regulator: RegulatorState, record: RegulatorRecord): void {
  const { logs } = regulator;
  const { quarantine } = regulator.attribution;
  switch (record.kind) {
    case "admitted":
      takeAdmitted(regulator, record);
      return;
    case "withdrawn":
      if (logs.pending(record.requestId)) logs.withdraw(record.requestId);
      return;
    case "attempt":
      takeAttempt(regulator, record);
      return;
    case "verified": {
      const request = logs.pending(record.requestId);
      if (!request) return;
      if (!request.internal && !isEndUser(request.record.clientId))
        regulator.attribution.establishedClients.add(request.record.clientId);
      regulator.attribution.versions.done.add(request.record, record.status);
      noteVerified(regulator, request.record, record.status);
      logs.verify(record);
      return;
    }
    case "quarantined":
    case "holdEnding":
    case "holdEnded":
      takeQuarantine(regulator, record);
      return;
    case "unqualified":
      logs.addInvalid(record);
      return;
    case "blocked":
      quarantine.block(record);
      return;
    case "unblocked":
      quarantine.unblock(record);
      return;
    case "signature":
      quarantine.learn({ ...record, kind: "exact-digest" });
      return;
    case "erased":
    case "requestsErased":
    case "repliesErased":
      takeErasure(regulator, record);
      return;
    case "signatureRevoked":
      quarantine.revoke(record.signature);
      return;
    case "cleared":
      logs.clear(record.requestId);
      return;
    case "learning":
      applyLearningChange(regulator.learning, record.change);
      return;
    case "reviewed":
      logs.review(record.requestId, record.state);
      rememberCommand(regulator, record.order);
      return;
    case "fact":
      takeFact(regulator, record);
      return;
    case "factsAcknowledged":
      logs.facts.acknowledge(record.through);
      return;
    case "configuration":
      restoreConfiguration(regulator, record.configuration);
      return;
    case "genesisDone":
      regulator.lifecycle.genesis.noteDone(record.applicationVersion, regulator.applications.first.version);
      return;
    case "passedOn":
    case "trial":
    case "breaker":
      restoreVersions(regulator, record);
      return;
    case "placement":
      regulator.leases.savedPlacement = record;
      regulator.leases.placement.restore(record.domains, regulator.step.now);
      regulator.leases.link.through = Math.max(regulator.leases.link.through, record.through);
      regulator.lifecycle.ancestors.restore(record.heads);
      forgetAmbiguous(regulator);
      return;
  }
}

function takeErasure(
  regulator: RegulatorState,
  record: Extract<RegulatorRecord, { kind: "erased" | "requestsErased" | "repliesErased" }>,
): void {
  if (record.kind === "requestsErased") eraseRequests(regulator, record);
  else if (record.kind === "repliesErased") regulator.logs.eraseReplies(record);
  else {
    eraseBefore(regulator, record.before);
    if (record.seeds) regulator.logs.seeds = record.seeds;
  }
}

function takeFact(regulator: RegulatorState, { number, at, fact }: Extract<RegulatorRecord, { kind: "fact" }>): void {
  regulator.logs.facts.restore({ number, at, fact });
  if (fact.kind !== "discardServer") return;
  regulator.leases.servers.remove(fact.server, fact.incarnation);
  noteFailed(regulator, fact.requestId);
}

/** A restart must not give a failed request another server to compromise. */
export function noteFailed({ logs, wanted }: RegulatorState, requestId: RequestId): void {
  const request = logs.pending(requestId);
  if (request && request.internal !== "genesis" && !wanted?.strictPaper) request.hasFailed = true;
}

function takeAttempt(
  regulator: RegulatorState,
  { requestId, attempt }: Pick<QuarantinedRecord, "requestId" | "attempt">,
): void {
  const request = regulator.logs.pending(requestId);
  if (!request) return;
  request.attempt = Math.max(request.attempt, attempt);
  assign(regulator, request, attempt);
}

function takeAdmitted(regulator: RegulatorState, record: AdmittedRecord): void {
  const { logs } = regulator;
  if (record.released) logs.release(record.requestId);
  if (logs.which(record.requestId) !== undefined) return;
  const request = recoverRequest(regulator, record);
  logs.admit(request);
  assign(regulator, request, request.attempt);
  // A released request was counted when it first arrived.
  if (record.operation !== GENESIS_OPERATION && !record.released)
    regulator.lifecycle.quota.add(record.clientId, record.admittedAt);
}

function takeQuarantine(
  { logs, attribution: { recognised } }: RegulatorState,
  record: Extract<RegulatorRecord, { kind: "quarantined" | "holdEnding" | "holdEnded" }>,
): void {
  if (record.kind === "holdEnding") logs.held.end(record.requestId);
  else if (record.kind === "holdEnded") logs.endHold(record.requestId);
  else {
    if (record.signature !== undefined) recognised.add(record.clientId);
    if ((logs.which(record.requestId) ?? "L3") === "L3") logs.quarantine(record);
  }
}

export function recoverRequest(regulator: RegulatorState, record: AdmittedRecord): PendingRequest {
  const access = findAccess(applicationOf(regulator, record), record.operation, record.inputText, record.clientId);
  // If the contract no longer has the operation, members refuse the request and the usual rules apply.
  const known = "problem" in access ? { clusters: [0], home: 0 } : access;
  const internal = internalKind(record);
  const request = makePending(regulator, record, known, internal, noteRecovered(regulator, record));
  // The first attempt has no journal record, so assume that it was dispatched.
  request.attempt = 1;
  return request;
}

function internalKind(record: AdmittedRecord): PendingRequest["internal"] {
  if (record.operation === GENESIS_OPERATION) return "genesis";
  return record.key.startsWith(RERUN_KEY_PREFIX) ? "rerun" : undefined;
}
