/**
 * Revokes the sanctions for a quarantined request, on an administrator's command or because the application was at
 * fault. The rejection itself stands, because the masters have closed the request ID.
 */
import type { RequestId } from "@redoubt/shared";
import { append } from "../../context.ts";
import { type MalformedEntry, type PendingRequest, reportEvent } from "../../logs/index.ts";
import type { AttributionContext } from "../state.ts";
import type { Block, Unblock } from "./quarantine.ts";

export function review(
  regulator: AttributionContext,
  requestId: RequestId,
  state: MalformedEntry["review"],
  order: string,
  runsAs?: RequestId,
): void {
  append(regulator, { kind: "reviewed", requestId, state, order });
  regulator.logs.review(requestId, state);
  reportEvent(regulator, { kind: "quarantineChanged", requestId, state, order, ...(runsAs && { runsAs }) });
}

/** `by` names the administrator's command, or whatever else lifted the block. */
export function unblock(regulator: AttributionContext, what: Unblock, by: string): void {
  append(regulator, { kind: "unblocked", ...what });
  regulator.attribution.quarantine.unblock(what);
  reportEvent(regulator, { kind: "hostUnblocked", ...what, by });
}

/** `by` names the administrator's command; absent for a block caused by a request. */
export function block(regulator: AttributionContext, what: Block, by?: string): void {
  append(regulator, { kind: "blocked", ...what, at: Math.trunc(regulator.step.wall) });
  regulator.attribution.quarantine.block(what);
  reportEvent(regulator, { kind: "hostBlocked", ...what, ...(by === undefined ? {} : { by }) });
}

/** Revokes this entry's sanctions and marks it as released. */
export function exonerate(regulator: AttributionContext, entry: MalformedEntry, order: string): void {
  revokeSanctions(regulator, entry, order);
  review(regulator, entry.requestId, "released", order);
}

/** Revokes the sanctions for an input that passes under this version: the earlier version was at fault. */
export function forgiveEarlier(regulator: AttributionContext, request: PendingRequest): void {
  const entry = request.malformedAs === undefined ? undefined : regulator.logs.malformed(request.malformedAs);
  request.malformedAs = undefined;
  if (!entry) return;
  const by = `version/${entry.requestId}`;
  if (entry.hold) revokeSanctions(regulator, entry, by);
  else exonerate(regulator, entry, by);
}

/** Revokes the entry's signatures, its blocks, and the blocks of requests that those signatures matched. */
export function revokeSanctions(regulator: AttributionContext, entry: MalformedEntry, by: string): void {
  const { quarantine } = regulator.attribution;
  const blocks = [quarantine.blocksOf(entry.requestId)];
  for (const { signature } of quarantine.signaturesOf(entry.requestId)) {
    append(regulator, { kind: "signatureRevoked", signature });
    quarantine.revoke(signature);
    for (const matched of regulator.logs.malformedBySignature(signature))
      blocks.push(quarantine.blocksOf(matched.requestId));
  }
  for (const what of blocks) if (what) unblock(regulator, what, by);
  append(regulator, { kind: "cleared", requestId: entry.requestId });
  regulator.logs.clear(entry.requestId);
  regulator.attribution.callbacks.exonerated(entry.requestId);
  reportEvent(regulator, { kind: "requestExonerated", requestId: entry.requestId, clientId: entry.clientId });
}
