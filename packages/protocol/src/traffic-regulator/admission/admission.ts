/**
 * Screens a client's request, recognises it as a duplicate, or admits it to L3. The request is journalled before it is
 * dispatched.
 */
import { DRILL_PRINCIPAL, isEndUser, REPAIR_OPERATION } from "@redoubt/shared";
import { normaliseAddress } from "../addresses.ts";
import { type MalformedSignature, noteAdmitted, pauseOf, sanctionNotice } from "../attribution/index.ts";
import { append, respond } from "../context.ts";
import type { Turn } from "../fairness/index.ts";
import { isLaneFull, screenLearned } from "../learning/index.ts";
import { findAccess } from "../leases/index.ts";
import {
  admitsStep,
  holdTerms,
  isAdmitting,
  makePending,
  quarantineAtAdmission,
  refuseBelowQuorum,
  startRequest,
} from "../lifecycle/index.ts";
import { earlierIdOf, type PendingRequest } from "../logs/index.ts";
import { problemResponse, type Refusal } from "../problems.ts";
import type { AdmitRequest } from "../request-types.ts";
import type { AdmittedRecord, Hold } from "../types.ts";
import { quarantineDrill } from "./drill.ts";
import { screenExact } from "./exact-signatures.ts";
import { refuseForLane, refuseLearned } from "./learned.ts";
import { chargeRates, isSetAside, refuseOverRate, screenPending, takeTurn } from "./queuing.ts";
import { answerRetry, answerReviewed, attach, type Identity, identify, isAnsweredBefore } from "./retries.ts";
import { screenRules } from "./rules/screen-rules.ts";
import { admittingVersion, type Client, isKeyReused, screenSender } from "./screening.ts";
import type { AdmissionContext } from "./state.ts";
import { TEXT_KEPT_MAX } from "./turned-away.ts";

/** A request that has waited for its `turn` is screened again, because blocks and logs may have changed. */
export function admit(regulator: AdmissionContext, request: AdmitRequest, turn?: Turn): void {
  if (!turn) regulator.traffic.countEdge("client", "traffic-regulator");
  if (!isAdmitting(regulator)) {
    regulator.traffic.count("rejected.not-ready");
    respond(regulator, request.exchange, problemResponse("not-ready", { retryAfterSeconds: 1 }));
    return;
  }
  if (request.clientId === DRILL_PRINCIPAL) {
    quarantineDrill(regulator, request);
    return;
  }
  const screened = screenSender(regulator, request);
  if (screened.kind === "refused") {
    const isBlocked = screened.refusal.counted === "blocked";
    const isAnswered = isBlocked
      ? answerReviewed(regulator, request)
      : isAnsweredBefore(regulator, request, screened.refusal);
    if (!isAnswered) refuse(regulator, request, screened.refusal);
  } else admitScreened(regulator, request, screened, turn);
}

function admitScreened(
  regulator: AdmissionContext,
  request: AdmitRequest,
  { client, address }: { readonly client: Client; readonly address: string },
  awaited: Turn | undefined,
): void {
  const { exchange } = request;
  const identity = identify(regulator, request, client.id);
  if (identity && answerRetry(regulator, request, identity)) return;
  const turn = awaited ?? takeTurn(regulator, request, client.id, address);
  // Others may have used up a rate while this request was queued.
  if (!turn || (awaited && refuseOverRate(regulator, turn))) return;
  if (identity && admitsStep(regulator, identity.key, request)) admitNew(regulator, turn, client, identity);
  else respond(regulator, exchange, problemResponse("not-ready", { retryAfterSeconds: 1 }));
}

function admitNew(regulator: AdmissionContext, turn: Turn, client: Client, identity: Identity): void {
  const { dependencies, logs } = regulator;
  const { request, address } = turn;
  const { exchange, operation, inputText } = request;
  const { key, inputDigest, requestId, plainId } = identity;
  const application = admittingVersion(regulator, request) ?? regulator.application;
  const use = request.key === undefined ? undefined : logs.evictedKeys.useOf({ clientId: client.id, key, requestId });
  if (use === "other-request" || isKeyReused(logs.idOfKey(client.id, key), requestId)) {
    refuse(regulator, request, { problem: "key-reused", counted: "key-reused", clientId: client.id });
    return;
  }
  const isFirstUse = use === "unused" && !application.isReadOnly(operation);
  const derived = isFirstUse ? dependencies.deriveKey?.(`seed ${logs.seeds.name} ${plainId}`) : undefined;
  const record: AdmittedRecord = {
    kind: "admitted",
    requestId,
    clientId: client.id,
    key,
    address,
    operation,
    applicationVersion: application.version,
    inputText,
    inputDigest,
    admittedAt: Math.trunc(regulator.step.wall),
    seed: (derived ?? dependencies.makeKey()) as AdmittedRecord["seed"],
  };
  const pause =
    use === "same-request" ? undefined : pauseOf(regulator.attribution.quarantine, record, regulator.step.wall);
  if (pause) {
    refuse(regulator, request, { problem: "paused", counted: "blocked", ...sanctionNotice("paused", pause) });
    return;
  }
  const exact = screenExact(regulator, record);
  if (exact?.action === "reject") {
    quarantineBySignature(regulator, exchange, record, exact.signature);
    return;
  }
  const isCopy = exact?.action === "test-for-this-client";
  // A write whose reply has left memory has had its effect, so no later rule may refuse its retry.
  const ruled = use === "same-request" ? "passed" : screenRules(regulator, exchange, record, client.roles);
  if (typeof ruled === "object") refuse(regulator, request, ruled);
  if (ruled === "held") chargeRates(regulator, turn, record);
  if (typeof ruled === "object" || ruled === "held") return;
  const learned = use === "same-request" || isCopy ? undefined : screenLearned(regulator, record);
  if (learned && learned.action !== "lane") {
    refuseLearned(regulator, exchange, record, learned, () => holdAtAdmission(regulator, record));
    return;
  }
  if (regulator.lifecycle.quorum.isMissing) {
    refuseBelowQuorum(regulator, exchange);
    return;
  }
  if (use !== "same-request" && isLaneFull(regulator, record)) {
    refuseForLane(regulator, exchange, record);
    return;
  }
  // A repair goes on however many requests are waiting for its end.
  const refusal =
    operation === REPAIR_OPERATION
      ? undefined
      : (screenPending(regulator, turn) ?? (use === "unused" ? screenNewKey(regulator, record) : undefined));
  const used = regulator.lifecycle.quota.isUsedUp(client.id, regulator.step.wall);
  const access = refusal ?? (used ? overQuota(regulator) : findAccess(application, operation, inputText, client.id));
  if ("problem" in access) {
    refuse(regulator, request, { ...access, clientId: client.id });
    return;
  }
  const lane = ruled === "passed" ? learned?.signature.id : ruled;
  const admitted = lane === undefined ? record : { ...record, lane };
  const pending = makePending(regulator, admitted, access, undefined, noteAdmitted(regulator, admitted));
  if (ruled !== "passed") regulator.admission.ruleLane.add(pending);
  pending.malformedAs = exact?.action === "test-under-this-version" ? exact.signature.requestId : undefined;
  pending.isCopyOfAttack = isCopy;
  // A client-chosen key may have been used by a request that is older than the logs.
  const mayBeRetry = logs.seen.mayHave(requestId) || earlierIdOf(regulator, record, plainId) !== undefined;
  pending.state = request.key !== undefined && mayBeRetry ? "checking" : "waiting";
  start(regulator, pending, turn);
}

function start(regulator: AdmissionContext, pending: PendingRequest, turn: Turn): void {
  const { lifecycle, step } = regulator;
  attach(regulator, pending, turn.request.exchange, false, turn.arrivedAt);
  pending.queuedMs = step.now - turn.arrivedAt;
  chargeRates(regulator, turn, pending.record);
  lifecycle.scheduler.start(pending, turn, step.now);
  startRequest(regulator, pending);
  if (isSetAside(regulator, pending)) lifecycle.scheduler.end(pending, step.now);
}

/** End users may fill this part of the key index; the rest is kept for clients with a key. */
const END_USERS_SHARE_OF_KEYS = 0.75;

/** No key is forgotten within its window, so a write with a new key is refused when there is no room for it. */
function screenNewKey(
  { logs, settings, application, step }: AdmissionContext,
  record: AdmittedRecord,
): Refusal | undefined {
  const keysMax = settings.keysMax * (isEndUser(record.clientId) ? END_USERS_SHARE_OF_KEYS : 1);
  if (logs.evictedKeys.size < keysMax || application.isReadOnly(record.operation)) return undefined;
  return {
    problem: "overloaded",
    counted: "overload",
    detail: "The service cannot store more idempotency keys until older ones expire. The request was not executed.",
    retryAfterSeconds: Math.max(1, Math.ceil((logs.evictedKeys.nextExpiry - step.wall) / 1_000)),
  };
}

const overQuota = ({ lifecycle: { quota }, step: { wall } }: AdmissionContext): Refusal => ({
  problem: "quota-used-up",
  counted: "quota",
  retryAfterSeconds: quota.retryAfterSeconds(wall),
});

/** Puts a request known to be malformed straight into L1, rejected or held. Its sender is treated like the first. */
function quarantineBySignature(
  regulator: AdmissionContext,
  exchange: string,
  record: AdmittedRecord,
  signature: MalformedSignature,
): void {
  regulator.traffic.count("screen.signature");
  const hold = holdAtAdmission(regulator, record);
  quarantineAtAdmission(regulator, exchange, record, {
    reason: "signature",
    check: signature.signature,
    detail: `learned from ${signature.requestId}`,
    executionServer: "",
    signature: signature.signature,
    blamed: true,
    at: Math.trunc(regulator.step.wall),
    ...(hold ? { hold } : {}),
  });
}

/** Refuses the request. If the request itself was invalid or unauthorised, logs it in L1. */
function refuse(regulator: AdmissionContext, request: AdmitRequest, refusal: Refusal): void {
  const { problem, counted, detail, clientId } = refusal;
  regulator.traffic.count(`rejected.${counted}`);
  const response = problemResponse(problem, refusal);
  // A validation error can quote the input, such as the name of an unknown field.
  const logged = regulator.application.operationOf(request.operation)?.hasSecrets ? "" : detail;
  if (INVALID.has(counted))
    logInvalid(regulator, request, clientId ?? "", response.status, counted, refusal.logged ?? logged);
  else regulator.admission.turnedAway.add(request, clientId ?? "", response.status, problem, regulator.step.wall);
  respond(regulator, request.exchange, response);
}

const INVALID: ReadonlySet<string> = new Set(["credential", "role", "operation", "input", "access", "rule"]);

function logInvalid(
  regulator: AdmissionContext,
  request: AdmitRequest,
  clientId: string,
  status: number,
  problem: string,
  detail = "",
): void {
  const omitted = regulator.admission.unqualified.take(regulator.step.now);
  if (omitted === undefined) return;
  const record = {
    kind: "unqualified",
    clientId,
    address: normaliseAddress(request.address),
    operation: request.operation.slice(0, TEXT_KEPT_MAX),
    status,
    problem,
    detail: detail.slice(0, TEXT_KEPT_MAX),
    omitted,
    at: Math.trunc(regulator.step.wall),
  } as const;
  append(regulator, record);
  regulator.logs.addInvalid(record);
}

/** The hold terms for a request that matches a signature at admission. */
export function holdAtAdmission(regulator: AdmissionContext, record: AdmittedRecord): Hold | undefined {
  const access = findAccess(regulator.application, record.operation, record.inputText, record.clientId);
  return "problem" in access ? undefined : holdTerms(regulator, record, { home: access.home, attempts: 0 });
}
