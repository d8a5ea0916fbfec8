/**
 * The built-in checks, ordered so that a refusal reveals as little as possible. Each check is a pure function, and the
 * first one that refuses decides the response.
 */
import {
  anonymousAddressOf,
  type Digest,
  isAccountOperation,
  isAllowedToCall,
  isManagerOperation,
  isSystemPrincipal,
  LIMITS,
  REPAIR_OPERATION,
  type RequestId,
} from "@redoubt/shared";
import { GENESIS_OPERATION } from "../../application-port.ts";
import { normaliseAddress } from "../addresses.ts";
import { sanctionNotice } from "../attribution/index.ts";
import { describeMasked, describeProblems, type Refusal } from "../problems.ts";
import type { AdmitRequest, RegulatedApplication } from "../types.ts";
import { endUserClient } from "./end-users.ts";
import type { AdmissionContext } from "./state.ts";
import { systemClient } from "./system-senders.ts";

export interface Client {
  readonly id: string;
  readonly name: string;
  readonly keyHash: Digest;
  readonly roles: readonly string[];
}

/** Clients by id and by the hash of their key. */
export class ClientDirectory {
  #byId = new Map<string, Client>();
  #byKeyHash = new Map<string, Client>();

  configure(clients: readonly Client[]): void {
    this.#byId = new Map(clients.map((client) => [client.id, client]));
    this.#byKeyHash = new Map(clients.map((client) => [client.keyHash, client]));
  }

  find(who: Pick<AdmitRequest, "clientId" | "credentialDigest" | "endUser" | "address">): Client | undefined {
    if (who.endUser) return endUserClient(who.endUser, who.address);
    if (who.clientId !== undefined) return this.#byId.get(who.clientId);
    return who.credentialDigest === undefined ? undefined : this.#byKeyHash.get(who.credentialDigest);
  }
}

export type Screened =
  | { readonly kind: "refused"; readonly refusal: Refusal }
  | { readonly kind: "passed"; readonly client: Client; readonly address: string };

const refused = (refusal: Refusal): Screened => ({ kind: "refused", refusal });

/** Undefined if the request names a version that is not loaded. */
export const admittingVersion = (
  { application, applications }: AdmissionContext,
  { applicationVersion, clientId }: AdmitRequest,
): RegulatedApplication | undefined =>
  applicationVersion !== undefined && isSystemPrincipal(clientId) ? applications.of(applicationVersion) : application;

/** Checks the sender's identity, blocks and permissions, and the request's syntax. */
export function screenSender(regulator: AdmissionContext, request: AdmitRequest): Screened {
  const { step, attribution, admission } = regulator;
  const application = admittingVersion(regulator, request);
  if (!application || !isSealedFor(application, request))
    return refused({ problem: "not-ready", counted: "not-ready", retryAfterSeconds: 1 });
  if (isSystemPrincipal(request.clientId)) return screenSystem(application, request);
  const address = normaliseAddress(request.address);
  // The driver checks and revokes a blocked user's tokens too. That user may still ask about a held request.
  const mayBeBlocked = !isAccountOperation(request.operation) || !request.endUser;
  const ofAddress = mayBeBlocked && attribution.quarantine.blockOfAddress(address, step.wall);
  if (ofAddress) return refused({ problem: "rejected", counted: "blocked", ...sanctionNotice("address", ofAddress) });
  const client = admission.clients.find(request);
  if (!client) return refused({ problem: "unauthenticated", counted: "credential" });
  const own = mayBeBlocked && attribution.quarantine.blockOfPrincipal(client.id, step.wall);
  if (own)
    return refused({ problem: "rejected", counted: "blocked", clientId: client.id, ...sanctionNotice("blocked", own) });
  const text = screenOperation(application, request, client) ?? screenText(application, request);
  return text ? refused({ ...text, clientId: client.id }) : { kind: "passed", client, address };
}

function screenSystem(application: RegulatedApplication, request: AdmitRequest): Screened {
  const { clientId = "", operation, address } = request;
  const client = systemClient(application, clientId, operation);
  if (!client) return refused({ problem: "unknown-operation", counted: "operation", clientId });
  const text = screenText(application, request);
  return text ? refused({ ...text, clientId }) : { kind: "passed", client, address };
}

/** False when the version changed while the driver was working: its secrets may be other fields. */
const isSealedFor = (application: RegulatedApplication, { operation, sealedFor }: AdmitRequest): boolean =>
  sealedFor === undefined ? !application.operationOf(operation)?.hasSecrets : sealedFor === application.version;

const SIGN_IN: Refusal = {
  problem: "unauthenticated",
  counted: "credential",
  detail: "This operation needs an Authorization header.",
};

export function screenOperation(
  application: RegulatedApplication,
  request: Pick<AdmitRequest, "operation">,
  client: Client,
): Refusal | undefined {
  const operation = request.operation === GENESIS_OPERATION ? undefined : application.operationOf(request.operation);
  if (!operation || isManagerOperation(request.operation))
    return { problem: "unknown-operation", counted: "operation" };
  if (isAllowedToCall(operation.allow, client, application.hasUsers === true)) return undefined;
  return anonymousAddressOf(client.id) === undefined ? { problem: "forbidden", counted: "role" } : SIGN_IN;
}

/** Visible ASCII only, because a key is sent in a header and displayed to users. */
const KEY = /^[\x21-\x7e]+$/;

export function screenText(application: RegulatedApplication, request: AdmitRequest): Refusal | undefined {
  const refusal = textRefusal(application, request);
  if (!refusal?.errors?.length) return refusal;
  const { hasSecrets, maskedFields } = application.operationOf(request.operation) ?? {};
  return hasSecrets || !maskedFields?.size
    ? refusal
    : { ...refusal, logged: describeMasked(refusal.errors, maskedFields) };
}

function textRefusal(application: RegulatedApplication, request: AdmitRequest): Refusal | undefined {
  const { inputProblem, key, inputText } = request;
  if (inputProblem) {
    const { status, detail, errors } = inputProblem;
    const problem = status === 413 ? "too-large" : status === 415 ? "unsupported-media-type" : "malformed-request";
    return { problem, counted: "input", detail, errors };
  }
  if (key !== undefined && (key.length > LIMITS.idempotencyKeyBytesMax || !KEY.test(key))) {
    const expected = `1 to ${LIMITS.idempotencyKeyBytesMax} visible ASCII characters`;
    const errors = [{ field: "Idempotency-Key", expected }];
    return { problem: "malformed-request", counted: "input", detail: describeProblems(errors), errors };
  }
  if (inputText.length > LIMITS.inputBytesMax) return { problem: "too-large", counted: "input" };
  // The input of a repair is validated with its access list.
  if (request.validatedBy === application.version || request.operation === REPAIR_OPERATION) return undefined;
  const errors = application.validate(request.operation, inputText);
  if (errors.length === 0) return undefined;
  return { problem: "malformed-request", counted: "input", detail: describeProblems(errors), errors };
}

/** True if the client has already used this key for a different request. */
export const isKeyReused = (known: RequestId | undefined, requestId: RequestId): boolean =>
  known !== undefined && known !== requestId;
