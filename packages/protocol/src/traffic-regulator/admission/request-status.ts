/** `GET /v1/requests/{id}`: returns the status of a request to its owner. Everyone else gets 404. */
import { isRequestId, type RequestId } from "@redoubt/shared";
import { normaliseAddress } from "../addresses.ts";
import { respond } from "../context.ts";
import { heldView, isAdmitting } from "../lifecycle/index.ts";
import { type ProblemName, problemResponse } from "../problems.ts";
import type { EndUser } from "../types.ts";
import type { AdmissionContext } from "./state.ts";

export interface LookUp {
  readonly exchange: string;
  readonly credentialDigest?: string;
  readonly clientId?: string;
  readonly endUser?: EndUser;
  readonly address: string;
  readonly requestId: string;
}

export function lookUp(regulator: AdmissionContext, question: LookUp): void {
  const { exchange } = question;
  const answer = findAnswer(regulator, question);
  if (typeof answer === "string") {
    const retry = answer === "not-ready" ? { retryAfterSeconds: 1 } : {};
    respond(regulator, exchange, problemResponse(answer, retry));
    return;
  }
  const headers = { "content-type": "application/json", "redoubt-request-id": question.requestId };
  respond(regulator, exchange, { status: 200, headers, bodyText: answer.bodyText });
}

function findAnswer(regulator: AdmissionContext, question: LookUp): ProblemName | { readonly bodyText: string } {
  const { quarantine } = regulator.attribution;
  const { wall } = regulator.step;
  if (!isAdmitting(regulator)) return "not-ready";
  // Anonymous callers behind one address cannot be told apart, so none of them owns a request.
  const client = question.endUser?.id === null ? undefined : regulator.admission.clients.find(question);
  // Holding a request blocks its sender, who may still ask about it.
  const held = client && isRequestId(question.requestId) ? regulator.logs.held.get(question.requestId) : undefined;
  if (held && held.clientId === client?.id) return { bodyText: JSON.stringify(heldView(held)) };
  // So may the sender of a request that a reviewer has run, who would take the block for its rejection.
  const run = client && isRequestId(question.requestId) ? regulator.logs.laterRuns.of(question.requestId) : undefined;
  if (run && run.clientId === client?.id)
    return describeTo(regulator, run.clientId, run.requestId) ?? "unknown-request";
  if (quarantine.isAddressBlocked(normaliseAddress(question.address), wall)) return "rejected";
  if (!client) return "unauthenticated";
  if (quarantine.isPrincipalBlocked(client.id, wall)) return "rejected";
  if (!isRequestId(question.requestId)) return "unknown-request";
  return describeTo(regulator, client.id, question.requestId) ?? "unknown-request";
}

function describeTo(
  { logs }: AdmissionContext,
  clientId: string,
  requestId: RequestId,
): { readonly bodyText: string } | undefined {
  const latest = logs.laterRuns.latest(requestId);
  const view = (operation: string, state: string) => ({
    requestId,
    operation,
    state,
    ...(latest !== requestId && { runId: latest }),
  });
  const verified = logs.verified(latest);
  if (verified?.clientId === clientId) {
    const { status, bodyText, operation } = verified;
    const body = bodyText === "" ? "null" : bodyText;
    const head = JSON.stringify({ ...view(operation, "verified"), status }).slice(0, -1);
    return { bodyText: `${head},"body":${body}}` };
  }
  const pending = logs.pending(latest);
  if (pending?.record.clientId === clientId)
    return { bodyText: JSON.stringify(view(pending.record.operation, "pending")) };
  const malformed = logs.malformed(latest);
  if (malformed?.clientId === clientId) return { bodyText: JSON.stringify(view(malformed.operation, "rejected")) };
  return undefined;
}
