/** Answers a request that a learned signature rejects, or for which the suspect lane has no room. Nobody is blocked. */
import { respond } from "../context.ts";
import { laneFullResponse, type LearnedMatch } from "../learning/index.ts";
import { quarantineAtAdmission } from "../lifecycle/index.ts";
import { problemResponse } from "../problems.ts";
import type { AdmittedRecord, Hold } from "../types.ts";
import type { AdmissionContext } from "./state.ts";

export function refuseForLane(regulator: AdmissionContext, exchange: string, record: AdmittedRecord): void {
  regulator.traffic.count("rejected.lane-full");
  respond(regulator, exchange, laneFullResponse(regulator, record));
}

export function refuseLearned(
  regulator: AdmissionContext,
  exchange: string,
  record: AdmittedRecord,
  match: LearnedMatch,
  holdOf: () => Hold | undefined,
): void {
  const { requestId } = record;
  if (match.action !== "reject") {
    refuseForLane(regulator, exchange, record);
    return;
  }
  regulator.traffic.count("screen.learned");
  if (!match.isRecorded) {
    regulator.traffic.count("rejected.learned-signature");
    respond(regulator, exchange, problemResponse("rejected", { requestId }));
    return;
  }
  const { id, requestId: origin } = match.signature;
  const hold = holdOf();
  quarantineAtAdmission(regulator, exchange, record, {
    reason: "signature",
    check: id,
    detail: `learned from ${origin}; nobody was blocked`,
    executionServer: "",
    signature: id,
    blamed: true,
    spared: true,
    at: Math.trunc(regulator.step.wall),
    ...(hold ? { hold } : {}),
  });
}
