/** Tells a caller what happened to its request, which sanction is in force, until when, and what to quote to an administrator. */
import { isEndUser, isoTime, isServiceFault, pausedName, type RequestId } from "@redoubt/shared";
import type { ProblemOptions } from "../../problems.ts";
import type { QuarantinedRecord } from "../../types.ts";
import type { AttributionContext } from "../state.ts";
import type { Cause, Quarantine } from "./quarantine.ts";
import { slowdownOf, slowed } from "./steps.ts";

type Notice = Pick<ProblemOptions, "detail" | "until" | "reference">;
type Caller = Pick<QuarantinedRecord, "clientId" | "operation">;
type Ends = Pick<Cause, "requestId" | "until">;

const SENTENCES = {
  address: "Requests from your address are blocked",
  blocked: "You are blocked",
  paused: "This operation is paused for you",
  slowed: "Your calls of this operation are checked first, and are slower,",
} as const;

const quoting = (reference: RequestId | undefined): string =>
  reference === undefined ? "" : ` If this is a mistake, give an administrator the reference ${reference}.`;

export function sanctionNotice(kind: keyof typeof SENTENCES, { requestId, until }: Ends): Notice {
  const end = until === undefined ? undefined : isoTime(until);
  return {
    detail: `${SENTENCES[kind]} until ${end ?? "an administrator lifts the block"}.${quoting(requestId)}`,
    ...(end === undefined ? {} : { until: end }),
    ...(requestId === undefined ? {} : { reference: requestId }),
  };
}

/** The pause of this operation for this caller, if one is in force. */
export const pauseOf = (quarantine: Quarantine, { clientId, operation }: Caller, wall: number): Cause | undefined =>
  isEndUser(clientId) && !quarantine.isAllowed(clientId)
    ? quarantine.blockOfPrincipal(pausedName(clientId, operation), wall)
    : undefined;

function noticeInForce(regulator: AttributionContext, caller: Caller): Notice | undefined {
  const { quarantine } = regulator.attribution;
  const { wall } = regulator.step;
  const blocked = quarantine.blockOfPrincipal(caller.clientId, wall);
  if (blocked) return sanctionNotice("blocked", blocked);
  const paused = pauseOf(quarantine, caller, wall);
  if (paused) return sanctionNotice("paused", paused);
  const attack = slowdownOf(regulator, caller);
  return attack && sanctionNotice("slowed", { ...slowed(attack), requestId: attack.requestId });
}

/** For a request in L1. */
export function rejectionNotice(
  regulator: AttributionContext,
  entry: Caller & Pick<QuarantinedRecord, "requestId" | "diagnosis">,
): Notice {
  const cause = entry.diagnosis?.cause;
  let what = "The request was rejected, and nothing was changed.";
  if (cause === "input") what = "The service failed on this input, so it rejected the request and changed nothing.";
  if (isServiceFault(cause)) what = "The request failed through a fault of the service, and nothing was changed.";
  const notice = noticeInForce(regulator, entry);
  if (notice) return { ...notice, detail: `${what} ${notice.detail}` };
  return { detail: `${what} An administrator can find it by the ID ${entry.requestId}.` };
}
