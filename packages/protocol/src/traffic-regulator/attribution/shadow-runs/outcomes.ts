/** Where attribution ends: somebody is convicted, or the request is condemned (docs/PROTOCOL.md §6). */
import type { Attribution } from "@redoubt/shared";
import { addFact, type Blame, note, type PendingRequest } from "../../logs/index.ts";
import type { ShadowJudgement } from "../attribution.ts";
import { forgiveEarlier } from "../sanctions/exoneration.ts";
import { clearSuspicion, discardServer } from "../failures.ts";
import { confirmedFailureOf, keepsThrowing } from "../circuit-breaker/handler-failures.ts";
import type { Regulator } from "../state.ts";
import { evidenceOf } from "../trail.ts";
import { isWithheld, withhold } from "../circuit-breaker/open-circuit.ts";

/** A verdict of guilt, or that nobody is guilty, with its evidence: for the manager. */
export function noteAttribution(
  regulator: Regulator,
  request: PendingRequest,
  found: Pick<Attribution, "guilty" | "servers" | "check" | "detail">,
): void {
  addFact(regulator, { kind: "attributed", requestId: request.requestId, ...found, evidence: evidenceOf(request) });
}

/** Acts on what the shadow runs showed. */
export function attribute(
  regulator: Regulator,
  request: PendingRequest,
  judgement: Exclude<ShadowJudgement, { kind: "pending" | "inconclusive" }>,
): void {
  const { blame, requestId, record } = request;
  if (judgement.kind === "innocent" && blame?.areReadsVoid) {
    const { check } = blame;
    const detail = "it passes on newer versions; those it failed on cannot be read any more";
    noteAttribution(regulator, request, { guilty: "network", servers: [], check, detail });
  } else if (judgement.kind === "innocent") {
    noteConviction(regulator, request);
    convictAccusers(regulator, request, judgement.resultDigest);
  }
  regulator.blame.shadows.drop(request);
  if (judgement.kind === "innocent") {
    if (blame?.direct && !blame.areReadsVoid) {
      const { server, incarnation, detector } = blame;
      const evidence = `failed ${blame.check}; the shadow run passed with result ${judgement.resultDigest}`;
      // It is gone already, unless it had only reported a limit.
      discardServer(regulator, blame, requestId, blame);
      addFact(regulator, { kind: "serverConvicted", server, incarnation, requestId, evidence, detector });
      note(regulator, request, { kind: "convicted", server, evidence });
      regulator.blame.suspects.convicted(record.clientId, `${server} ${incarnation}`, regulator.turn.now);
      // That attempt says nothing against the request any more; many servers may be captured.
      request.failures = 0;
    }
    // Whoever failed with it has been found guilty: no strike against the request (docs/PROTOCOL.md §6).
    request.strikes.clear();
    request.isSifted = false;
    request.hasFailedAlone = false;
    request.computedAlone = 0;
    request.isRehearsed = true;
    request.untestable = 0;
    clearSuspicion(regulator, request);
    regulator.blame.recentFailures.remove(record);
    forgiveEarlier(regulator, request);
    regulator.blame.onward.advance(request, "innocent");
    return;
  }
  if (judgement.kind === "untestable") request.blamed = false;
  else if (blameMalformed(regulator, request, judgement) === "withheld") return;
  regulator.blame.onward.advance(request, "malformed");
}

/** Records what the request failed and whether its sender is blamed. `withheld`: it waits for another version. */
function blameMalformed(
  regulator: Regulator,
  request: PendingRequest,
  judgement: Extract<ShadowJudgement, { kind: "malformed" }>,
): "withheld" | "closed" {
  const { blame, record } = request;
  const failure = confirmedFailureOf(regulator, request);
  const check = failure ?? judgement.check;
  // The first attempt's own words, where there was one that failed in this way.
  const detail = blame?.direct && (!failure || blame.check === failure) ? blame.detail : judgement.detail;
  if (failure) {
    const found = { detector: "crash", reason: "crash", check, detail, failure } as const;
    request.blame = { ...(blame ?? blameOfRehearsal(request, check, detail)), ...found };
    request.blamed = failure === "thrown" && keepsThrowing(regulator, request);
    regulator.blame.recentFailures.add(record, regulator.turn.now);
    // A limit says nothing against the version: its other requests are served as before.
    if (failure === "oversize") return "closed";
  } else if (!blame) request.blame = blameOfRehearsal(request, check, detail);
  // What the shadow run found is about the request; a crash or silence of the first attempt says less.
  else if (!blame.direct || blame.detector !== "acceptance-test")
    request.blame = { ...blame, check, detail: `${blame.detail}; ${judgement.detail}`.slice(0, 2_000) };
  if (!isWithheld(regulator, request, { operation: record.operation, check, detail })) return "closed";
  request.blamed = false;
  return withhold(regulator, request, check) ? "withheld" : "closed";
}

/** Whoever failed with it: the first attempt's server, and those whose shadow runs failed too. */
function noteConviction(regulator: Regulator, request: PendingRequest): void {
  const { blame } = request;
  const accusers = regulator.blame.shadows.accusers.get(request) ?? [];
  const direct = blame?.direct ? [{ server: blame.server, incarnation: blame.incarnation }] : [];
  const servers = [...direct, ...accusers];
  if (servers.length === 0) return;
  const check = blame?.check ?? "shadow-run";
  noteAttribution(regulator, request, { guilty: "execution-server", servers, check, detail: blame?.detail ?? "" });
}

/** It never had an attempt: it was tried in shadow runs first. */
const blameOfRehearsal = ({ attempt }: PendingRequest, check: string, detail: string): Blame => ({
  detector: "acceptance-test",
  check,
  detail,
  reason: "acceptance-test",
  server: "",
  incarnation: "",
  attempt,
  reads: [],
  direct: false,
});

/** The request passes: whoever failed with it before lied. */
function convictAccusers(regulator: Regulator, request: PendingRequest, resultDigest: string): void {
  for (const accuser of regulator.blame.shadows.accusers.get(request) ?? []) {
    const detail = `its shadow run failed, another passed with result ${resultDigest}`;
    discardServer(regulator, accuser, request.requestId, { detector: "acceptance-test", check: "shadow-run", detail });
    addFact(regulator, { kind: "serverConvicted", ...accuser, requestId: request.requestId, evidence: detail });
    note(regulator, request, { kind: "convicted", server: accuser.server, evidence: detail });
  }
}
