/** Chooses the execution server for one shadow run and sends it the run. */
import { weakQuorum } from "../../../quorum.ts";
import { shadowRunName } from "../../../shadow-run-name.ts";
import { sendTo } from "../../context.ts";
import {
  type Domain,
  domainOf,
  type ExecutionServer,
  isUsable,
  makeTicket,
  nextAttempt,
  verdictsNeeded,
} from "../../leases/index.ts";
import { note, type PendingRequest } from "../../logs/index.ts";
import { applicationOf } from "../circuit-breaker/versions.ts";
import { probeCpu } from "../lateness/index.ts";
import { testersOf } from "../misbehaviour/audits.ts";
import { needsPin, pinOf } from "../pinning.ts";
import type { AttributionContext } from "../state.ts";
import { verifiesFailures } from "../verified-failures.ts";
import { ORDER_AGAIN_MS } from "./witnesses.ts";

export const FRESH_PROCESS_MS = 2_000;
/** How long the successor of a failed execution server is awaited before a shadow run costs another server. */
export const SUCCESSOR_MS = 20_000;
/** Time allowed for starting a run's worker. */
const WORKER_START_MS = 2_000;
/** The whole process exited, not just one of its workers. */
export const PROCESS_GONE = "process-gone";

/** One crash is usually a lost host. After two, the request may well crash the last server too. */
const hasCrashedTwice = ({ strikes }: PendingRequest): boolean => strikes.size > 1;

/** Returns `noFreshProcess` when the request has already failed on every live process. */
export function startRun(
  regulator: AttributionContext,
  request: PendingRequest,
  retry: () => void,
): "started" | "waiting" | "noFreshProcess" {
  const { dependencies, wanted } = regulator;
  const { now } = regulator.step;
  const { shadows } = regulator.attribution;
  const domain = domainOf(regulator, request);
  if (!wanted || !isUsable(regulator, domain)) return "waiting";
  const isPinned = needsPin(regulator, request);
  // The versions of a pinned attempt go only with its results, which a former regulator has not passed on.
  const reads = isPinned && !request.pin ? [] : (request.blame?.reads ?? []);
  // A run on the newest versions would read those of a surviving batch, which may be an attack's.
  if (reads.length === 0 && regulator.attribution.callbacks.hasSurvivors(domain)) return "waiting";
  const fresh = regulator.leases.servers.live.filter(
    ({ server, incarnation }) => !request.strikes.has(`${server} ${incarnation}`),
  );
  if (fresh.length === 0) return "noFreshProcess";
  const isProcessAlone = request.blame?.check === PROCESS_GONE;
  const server = chooseServer(regulator, request, domain, fresh, isProcessAlone);
  if (!server) return "waiting";
  const holdsUpRequests = isProcessAlone && hasCrashedTwice(request);
  if (holdsUpRequests && server.running.size > 0) {
    shadows.draining.add(server.server);
    return "waiting";
  }
  const pin = isPinned ? (reads.length > 0 ? request.pin : pinOf(regulator, request, domain, retry)) : undefined;
  if (isPinned && !pin) return "waiting";
  shadows.stuckSince.delete(request);
  const { profile } = wanted;
  const { record, requestId } = request;
  const attempt = nextAttempt(regulator, request);
  const testers = testersOf(regulator, wanted, { domain, requestId, attempt, everybody: true });
  const run = shadowRunName({ requestId, attempt });
  const timeoutMs = Math.ceil(request.deadlineMs * 1.5) + WORKER_START_MS;
  const ticket = makeTicket(dependencies.hasher, regulator.leases.keys, {
    record,
    attempt,
    applicationVersion: applicationOf(regulator, record).version,
    readOnly: request.readOnly,

    domain,
    executionServer: server.server,
    regulatorEpoch: regulator.epoch,
    profile,
    testers,
    expiresAt: Math.trunc(regulator.step.wall) + timeoutMs,
    pin,
  });
  const mode = verifiesFailures(request) && ({ verifiesFailures: true } as const);
  const order = { kind: "shadowRun", run, ticket, input: record.inputText, reads, ...mode } as const;
  shadows.start({
    run,
    request,
    server: server.server,
    incarnation: server.incarnation,
    isProcessAlone,
    holdsUpRequests,
    startedAt: now,
    testers,
    needed: profile === "basic" ? verdictsNeeded(testers) : weakQuorum(domain.faultsTolerated),
    votes: new Map(),
    failure: undefined,
    failureDetail: "",
    basis: reads.length > 0 ? "given" : regulator.leases.lastReleased,
    order,
    againAt: now + ORDER_AGAIN_MS,
    limitMs: timeoutMs,
    deadlineAt: now + timeoutMs,
  });
  // Take a baseline, so that earlier CPU use is not attributed to the run.
  probeCpu(regulator, server, 0);
  note(regulator, request, { kind: "shadowStarted", attempt, server: server.server, testers });
  regulator.traffic.count("shadowRuns");
  sendTo(regulator, "execution-server", server.server, order);
  return "started";
}

/**
 * Chooses the server for a run. A request that crashes whole processes gets a process to itself, so that a crash
 * identifies it. Any other goes to the least loaded server that is not reserved in this way.
 */
function chooseServer(
  regulator: AttributionContext,
  request: PendingRequest,
  domain: Domain,
  fresh: readonly ExecutionServer[],
  isProcessAlone: boolean,
): ExecutionServer | undefined {
  const { servers } = regulator.leases;
  const { shadows } = regulator.attribution;
  const { now } = regulator.step;
  const loadOf = ({ server, running }: ExecutionServer): number => running.size + shadows.at(server);
  const { processesAlone } = shadows;
  const mayRunAt = (candidate: ExecutionServer): boolean =>
    isProcessAlone
      ? candidate.server !== domain.holder && loadOf(candidate) === 0
      : !processesAlone.includes(candidate.server);
  const since = shadows.stuckSince.get(request) ?? now;
  const suitable = fresh.filter(mayRunAt);
  const awaitsSuccessor = hasCrashedTwice(request) && servers.isMissingSince(now - SUCCESSOR_MS);
  // The lease holder is used if no other server is available.
  const isLastResort = now - since >= FRESH_PROCESS_MS && shadows.active.size === 0 && !awaitsSuccessor;
  const possible = new Set(suitable.length === 0 && isLastResort ? fresh : suitable);
  if (possible.size === 0) {
    shadows.stuckSince.set(request, since);
    return undefined;
  }
  // Avoid the lease holder: a request that crashes servers must not crash the one that serves everyone.
  const accusers = (shadows.accusers.get(request) ?? []).map(({ server }) => server);
  const avoid = new Set([domain.holder, request.blame?.server ?? "", ...accusers]);
  return servers.choose(now, regulator.dependencies.random, avoid, {
    isPossible: (each) => possible.has(each),
    loadOf,
  });
}
