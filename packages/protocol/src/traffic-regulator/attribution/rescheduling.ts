/**
 * Discards execution server processes and reschedules their work (docs/internals/protocol.md §6).
 *
 * The two share a file because each can cause the other: discarding a process requeues its shadow runs, and a shadow
 * run that has failed on every live process needs one of them to be replaced.
 */
import type { RequestId, ServerName } from "@redoubt/shared";
import { type ExecutionServer, requestEpochChange, reviewPlacement } from "../leases/index.ts";
import { type PendingRequest, reportEvent } from "../logs/index.ts";
import type { Finding } from "./attribution.ts";
import { suspect } from "./sanctions/suspicion.ts";
import { blameOfShadowRun, classifyFailure, noteAttribution } from "./shadow-runs/outcomes.ts";
import type { ShadowRun } from "./shadow-runs/registry.ts";
import { FRESH_PROCESS_MS, PROCESS_GONE, SUCCESSOR_MS, startRun } from "./shadow-runs/start.ts";
import type { AttributionContext } from "./state.ts";
import { hasTooManyStrikes } from "./strikes.ts";

/** Concurrent runs, in total and per principal: failing must not gain a client more CPU (docs/internals/protocol.md §6). */
const RUNS_MAX = 8;
const RUNS_PER_PRINCIPAL_MAX = 2;
/** Inconclusive runs after which a request that has not failed itself gets its attempt, in a dedicated worker. */
const INCONCLUSIVE_OF_BYSTANDER_MAX = 6;
/** Inconclusive shadow runs after which a request that has failed is closed without blame. @limit Quarantine */
const INCONCLUSIVE_MAX = 24;
const PAUSE_MS = 100;

/** Gives this process no more work, notifies the manager, and moves its domain and its other requests. */
export function discardServer(
  regulator: AttributionContext,
  who: Pick<ExecutionServer, "server" | "incarnation">,
  requestId: RequestId,
  { detector, check, detail }: Finding,
): void {
  const { server, incarnation } = who;
  const process = regulator.leases.servers.remove(server, incarnation);
  if (!process) return;
  regulator.leases.servers.strike(server, regulator.step.now);
  reportEvent(regulator, { kind: "discardServer", server, incarnation, requestId, detector, check, detail });
  loseAttempts(regulator, process);
}

/** Ends the attempts of a lost process without a strike. A settlement decides the outcome of their changes. */
export function loseAttempts(regulator: AttributionContext, process: ExecutionServer): void {
  for (const requestId of [...process.running]) {
    const request = regulator.logs.pending(requestId);
    if (request) loseAttempt(regulator, request);
  }
  dropRunsAt(regulator, process.server, process.incarnation);
  // A new process of the same name does not inherit the old one's epochs, so they always end.
  for (const domain of regulator.leases.placement.domains)
    if (domain.holder === process.server) requestEpochChange(regulator, domain, `${process.server} is gone`);
  reviewPlacement(regulator);
}

export function loseAttempt(regulator: AttributionContext, request: PendingRequest): void {
  if (request.state !== "running" || !request.current) return;
  request.abortedAfter = request.current.epoch;
  regulator.attribution.callbacks.advance(request, "lost");
}

/** Reschedules the shadow runs of a lost process, whose results are unknown. */
export function dropRunsAt(regulator: AttributionContext, server: ServerName, incarnation: string): void {
  for (const run of runsAt(regulator, server, incarnation)) repeat(regulator, run);
}

export const runsAt = (
  { attribution: { shadows } }: AttributionContext,
  server: ServerName,
  incarnation: string,
): ShadowRun[] =>
  [...shadows.active.values()].filter((run) => run.server === server && run.incarnation === incarnation);

/** Repeats the run elsewhere. A request that has failed on enough distinct processes is malformed. */
export function repeat(regulator: AttributionContext, run: ShadowRun): void {
  const { request } = run;
  const { shadows } = regulator.attribution;
  const times = (shadows.inconclusive.get(request)?.times ?? 0) + 1;
  if (request.state === "shadowing" && request.hasFailedAlone && hasTooManyStrikes(request.strikes)) {
    shadows.active.delete(run.run);
    classifyFailure(regulator, request, {
      kind: "malformed",
      check: run.hasCrashed ? PROCESS_GONE : "strikes",
      detail: "failed on distinct processes",
    });
  } else if (request.state === "shadowing" && times > inconclusiveMaxOf(request)) giveUpAttribution(regulator, request);
  else again(regulator, run, 1);
}

const inconclusiveMaxOf = ({ hasFailed }: PendingRequest): number =>
  hasFailed ? INCONCLUSIVE_MAX : INCONCLUSIVE_OF_BYSTANDER_MAX;

function giveUpAttribution(regulator: AttributionContext, request: PendingRequest): void {
  noteAttribution(regulator, request, { guilty: "network", servers: [], check: "shadow-run", detail: "" });
  regulator.attribution.shadows.drop(request);
  if (request.hasFailed) {
    request.blame ??= blameOfShadowRun(request, "shadow-run", "it failed once, and further shadow runs gave no result");
    request.blamed = false;
  } else suspect(regulator, request);
  regulator.attribution.callbacks.advance(request, request.hasFailed ? "malformed" : "innocent");
}

/** Members refuse reads of aborted versions, or wait for them until the run times out. */
const mayLackReads = ({ step: { now } }: AttributionContext, { failure, deadlineAt }: ShadowRun): boolean =>
  failure === undefined ? now >= deadlineAt : failure === "stale" || failure === "refused";

/** Requeues the run. `counted` is 0 if the infrastructure was at fault, so that the run does not count. */
export function again(regulator: AttributionContext, run: ShadowRun, counted: 0 | 1): void {
  const { request } = run;
  const { shadows } = regulator.attribution;
  shadows.active.delete(run.run);
  if (request.state !== "shadowing") return;
  // The versions that the failed attempt read may have been aborted with it. Use the newest from now on.
  if (request.blame && request.blame.reads.length > 0 && mayLackReads(regulator, run))
    request.blame = { ...request.blame, reads: [], areReadsAborted: true };
  const times = (shadows.inconclusive.get(request)?.times ?? 0) + counted;
  shadows.inconclusive.set(request, { times, notBefore: regulator.step.now + PAUSE_MS * times });
  shadows.queue.add(request);
  startRuns(regulator);
}

/** Starts each queued run that has a usable domain, a live server other than the failed process, and budget left. */
export function startRuns(regulator: AttributionContext): void {
  const { shadows } = regulator.attribution;
  shadows.draining.clear();
  for (const request of [...shadows.queue]) {
    if (shadows.active.size >= RUNS_MAX) return;
    // The per-principal limit does not apply to a request that was merely co-resident in a crash.
    const isAccused = request.blame?.direct !== false || request.hasFailedAlone;
    if (isAccused && shadows.activeOf(request.record.clientId) >= RUNS_PER_PRINCIPAL_MAX) continue;
    if (regulator.step.now < (shadows.inconclusive.get(request)?.notBefore ?? 0)) continue;
    const outcome = startRun(regulator, request, () => startRuns(regulator));
    if (outcome === "noFreshProcess") awaitFreshProcess(regulator, request);
  }
}

/**
 * The request has already failed on every live process. Discarded servers come back as new processes. If none does in
 * time (with a single execution server), one is replaced to get a fresh process.
 */
function awaitFreshProcess(regulator: AttributionContext, request: PendingRequest): void {
  const { shadows } = regulator.attribution;
  const { now } = regulator.step;
  const since = shadows.stuckSince.get(request) ?? now;
  shadows.stuckSince.set(request, since);
  const [struck] = regulator.leases.servers.live;
  if (!struck || now - since < FRESH_PROCESS_MS || regulator.leases.servers.isMissingSince(now - SUCCESSOR_MS)) return;
  shadows.stuckSince.delete(request);
  const detail = "no other process could confirm its shadow run";
  const finding = { detector: "acceptance-test", check: "shadow-run", detail } as const;
  discardServer(regulator, struck, request.requestId, finding);
}
