/**
 * Handles a shadow run that passed: the request is dispatched again, and the servers that failed with it are confirmed
 * faulty.
 */
import { note, type PendingRequest, reportEvent } from "../../logs/index.ts";
import { discardServer } from "../rescheduling.ts";
import { forgiveEarlier } from "../sanctions/exoneration.ts";
import { clearSuspicion } from "../sanctions/suspicion.ts";
import type { AttributionContext } from "../state.ts";
import { excuseConflict, refutedAccusers } from "./newest-versions.ts";
import { noteAttribution } from "./outcomes.ts";

export function acquit(regulator: AttributionContext, request: PendingRequest, resultDigest: string): void {
  const { blame, requestId, record } = request;
  const isExcused = excuseConflict(regulator, request);
  if (isExcused) request.failures = 0;
  if (blame && (blame.areReadsAborted || isExcused)) {
    const { check } = blame;
    const detail = "it passes on newer versions; the versions it failed on are no longer available";
    noteAttribution(regulator, request, { guilty: "network", servers: [], check, detail });
  } else {
    noteConviction(regulator, request);
    convictAccusers(regulator, request, resultDigest);
  }
  regulator.attribution.shadows.drop(request);
  if (blame?.direct && !blame.areReadsAborted && !isExcused) {
    const { server, incarnation, detector } = blame;
    const evidence = `failed ${blame.check}; the shadow run passed with result ${resultDigest}`;
    // It is gone already, unless it had only reported a limit.
    discardServer(regulator, blame, requestId, blame);
    reportEvent(regulator, { kind: "serverConvicted", server, incarnation, requestId, evidence, detector });
    note(regulator, request, { kind: "convicted", server, evidence });
    regulator.attribution.suspects.convicted(record.clientId, `${server} ${incarnation}`, regulator.step.now);
    // That attempt no longer counts against the request, since many servers may be compromised.
    request.failures = 0;
  }
  // The servers that failed with it are confirmed faulty, so its strikes are cleared (docs/internals/protocol.md §6).
  request.strikes.clear();
  request.isBatched = false;
  request.hasFailedAlone = false;
  request.computedAlone = 0;
  request.hasPassedShadowRun = true;
  request.hasFailed = false;
  regulator.attribution.restrictions.passed(record, regulator.step.wall);
  request.untestable = 0;
  clearSuspicion(regulator, request);
  regulator.attribution.recentFailures.remove(record);
  if (request.isCopyOfAttack) regulator.attribution.harmlessCopies.add(record);
  request.isCopyOfAttack = false;
  forgiveEarlier(regulator, request);
  regulator.attribution.callbacks.advance(request, "innocent");
}

/** Attributes the fault to the first attempt's server and to every server whose shadow run failed. */
function noteConviction(regulator: AttributionContext, request: PendingRequest): void {
  const { blame } = request;
  const accusers = refutedAccusers(regulator, request);
  const direct = blame?.direct ? [{ server: blame.server, incarnation: blame.incarnation }] : [];
  const servers = [...direct, ...accusers];
  if (servers.length === 0) return;
  const check = blame?.check ?? "shadow-run";
  noteAttribution(regulator, request, { guilty: "execution-server", servers, check, detail: blame?.detail ?? "" });
}

/** The request passed, so the servers whose shadow runs failed are faulty. */
function convictAccusers(regulator: AttributionContext, request: PendingRequest, resultDigest: string): void {
  for (const accuser of refutedAccusers(regulator, request)) {
    const detail = `its shadow run failed, another passed with result ${resultDigest}`;
    discardServer(regulator, accuser, request.requestId, { detector: "acceptance-test", check: "shadow-run", detail });
    reportEvent(regulator, { kind: "serverConvicted", ...accuser, requestId: request.requestId, evidence: detail });
    note(regulator, request, { kind: "convicted", server: accuser.server, evidence: detail });
  }
}
