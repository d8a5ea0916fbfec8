/** Chooses the execution server for a dry run, issues its ticket and sends it. */
import type { Pin, VersionReference } from "@redoubt/shared";
import { digestInput, digestTicket, issueTicket } from "../../../digests.ts";
import { weakQuorum } from "../../../quorum.ts";
import { shadowRunName } from "../../../shadow-run-name.ts";
import { sendTo } from "../../context.ts";
import {
  chainClusterOf,
  type Domain,
  type ExecutionServer,
  isUsable,
  sendTicketKey,
  verdictsNeeded,
} from "../../leases/index.ts";
import { testersOf } from "../misbehaviour/audits.ts";
import type { AttributionContext } from "../state.ts";
import type { DryRun, DryRunAttempt } from "./registry.ts";

/** How long a run waits for another server, such as one that is restarting, before it uses a lease holder. */
const HOLDER_WAIT_MS = 2_000;
const RESEND_MS = 500;

/** Returns false if the run has to wait for a settled epoch or a free server. */
export function dispatchDryRun(regulator: AttributionContext, run: DryRun): boolean {
  const { wanted, step } = regulator;
  const { hasher } = regulator.dependencies;
  const { placement, keys } = regulator.leases;
  const { requestId, order, access, application } = run;
  if (!wanted || !access.clusters.every((cluster) => isUsable(regulator, placement.domainOf(cluster)))) return false;
  const process = chooseServer(regulator, run);
  if (!process) return false;
  const domain = placement.domainOf(access.home);
  const reads = run.attempts === 0 || order.keepsReads ? (order.reads ?? []) : [];
  const isPinned = !order.given && application.pinnedReads?.has(order.operation) === true;
  const pin = isPinned ? pinOfDryRun(regulator, run, domain, reads) : undefined;
  if (isPinned && !pin) return false;
  const attempt = ++run.attempts;
  const testers = testersOf(regulator, wanted, { domain, requestId, attempt, everybody: true });
  const body = {
    requestId,
    attempt,
    operation: order.operation,
    applicationVersion: application.version,
    inputDigest: digestInput(hasher, order.inputText),
    principal: order.principal,
    now: run.now,
    seed: run.seed,
    readOnly: application.isReadOnly(order.operation),
    executionServer: process.server,
    regulatorEpoch: regulator.epoch,
    // Nothing is committed, so the objects may be in other domains too.
    clusters: domain.chain,
    home: chainClusterOf(domain),
    profile: wanted.profile,
    testers,
    faultsTolerated: domain.faultsTolerated,
    expiresAt: Math.trunc(step.wall + run.deadlineAt - step.now),
  };
  const ticket = issueTicket(hasher, pin ? { ...body, pin } : body, (member) => keys.of(member));
  const mayShareWorker = order.mayShareWorker === true && !isHolder(regulator, process);
  const given = order.given && { given: { ...order.given, mayShareWorker } };
  run.attempt = {
    message: { kind: "shadowRun", run: shadowRunName(body), ticket, input: order.inputText, reads, ...given },
    ticketDigest: digestTicket(hasher, ticket.body),
    server: process.server,
    incarnation: process.incarnation,
    sentAt: step.now,
    needed: wanted.profile === "basic" ? verdictsNeeded(testers) : weakQuorum(domain.faultsTolerated),
    votes: new Map(),
    resendAt: step.now + RESEND_MS,
  };
  regulator.attribution.dryRuns.queue.delete(run);
  regulator.attribution.dryRuns.active.set(run.attempt.message.run, run);
  regulator.traffic.count("dryRuns");
  sendRun(regulator, run.attempt);
  return true;
}

function pinOfDryRun(
  { attribution: { callbacks, dryRuns } }: AttributionContext,
  run: DryRun,
  domain: Domain,
  at: readonly VersionReference[],
): Pin | undefined {
  const { order, application, now, seed } = run;
  const { operation, inputText: input, principal } = order;
  const read = { applicationVersion: application.version, operation, input, principal, now, seed };
  const resume = (): void => {
    dryRuns.wakeAt = 0;
  };
  return callbacks.takePin(run, { domain, read, at, resume });
}

/** Testers get a given state from here, because they cannot take it from the execution server. */
function sendRun(regulator: AttributionContext, { server, message }: DryRunAttempt): void {
  const { requestId, profile, testers } = message.ticket.body;
  const component = profile === "basic" ? "acceptance-test-server" : "state-replica";
  const state = message.given?.state;
  if (state)
    for (const tester of testers) sendTo(regulator, component, tester, { kind: "givenState", requestId, state });
  sendTo(regulator, "execution-server", server, message);
}

/** The order, the result or a verdict may have been lost, and a replica that restarted has no ticket key. */
export function resendDryRun(regulator: AttributionContext, { access }: DryRun, attempt: DryRunAttempt): void {
  if (regulator.step.now < attempt.resendAt) return;
  attempt.resendAt = regulator.step.now + RESEND_MS;
  for (const member of regulator.leases.placement.domainOf(access.home).members) sendTicketKey(regulator, member);
  sendRun(regulator, attempt);
}

const isHolder = ({ leases }: AttributionContext, { server }: ExecutionServer): boolean =>
  leases.placement.domains.some(({ holder }) => holder === server);

/** A lease holder is the last resort: an input that crashes servers must not crash the one that serves everyone. */
function chooseServer(regulator: AttributionContext, { order, orderedAt }: DryRun): ExecutionServer | undefined {
  const { servers } = regulator.leases;
  const { dryRuns, shadows } = regulator.attribution;
  const { now } = regulator.step;
  dryRuns.onlyHoldersSince = servers.live.every((process) => isHolder(regulator, process))
    ? (dryRuns.onlyHoldersSince ?? now)
    : undefined;
  const allowed = servers.live.filter(
    ({ server }) => (order.server ?? server) === server && !order.avoid?.includes(server),
  );
  const others = allowed.filter((process) => !isHolder(regulator, process));
  const waitedMs = now - Math.min(orderedAt, dryRuns.onlyHoldersSince ?? now);
  // A past request has run on a lease holder before.
  const mayUseHolder =
    others.length === 0 && (order.server !== undefined || order.given !== undefined || waitedMs >= HOLDER_WAIT_MS);
  const { processesAlone } = shadows;
  const free = (mayUseHolder ? allowed : others).filter(
    ({ server }) => !processesAlone.includes(server) && (order.isUrgent || dryRuns.at(server).length === 0),
  );
  return servers.choose(now, regulator.dependencies.random, new Set(), {
    isPossible: (process) => free.includes(process),
    loadOf: ({ server, running }) => running.size + shadows.at(server) + dryRuns.at(server).length,
  });
}
