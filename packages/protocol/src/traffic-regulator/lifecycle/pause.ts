/**
 * The pause in which a repair is written or an index build ends (docs/internals/protocol.md §14). Other requests are admitted and
 * wait. The masters record a repair's pause before its first part, and a switch to other indexes before it takes effect.
 */
import { DATA_FORMAT, INDEX_PRINCIPAL, type PauseStatus, REPAIR_PRINCIPAL } from "@redoubt/shared";
import { applicationOf, takeOver } from "../attribution/index.ts";
import { isPrimary } from "../context.ts";
import { chainClusterOf, isUsable, sendClaim } from "../leases/index.ts";
import type { PendingRequest } from "../logs/index.ts";
import type { AdmitRequest } from "../request-types.ts";
import type { RegulatedApplication } from "../types.ts";
import { readPointOf } from "./reads/queue.ts";
import type { LifecycleContext } from "./state.ts";

type Configuration = NonNullable<LifecycleContext["wanted"]>;

/** The longest that requests wait for the last steps of an index build. @limit Contracts and queries */
const INDEX_PAUSE_MS = 4_000;
const NOBODY = Symbol("nobody");

/** The masters have a newer record than the configuration in force, or may have one by now. */
const isBehindRecord = ({ leases: { link }, wanted }: LifecycleContext): boolean =>
  ((link.proposed ?? link.recorded)?.version ?? 0) > (wanted?.version ?? 0);

/** The only principal whose requests run. Undefined outside a pause. */
function pausedFor(regulator: LifecycleContext) {
  const { wanted, lifecycle, leases, step } = regulator;
  if (isBehindRecord(regulator) || lacksVersion(regulator)) return NOBODY;
  if (wanted?.pausedFor === undefined) return step.now < lifecycle.pause.until ? INDEX_PRINCIPAL : undefined;
  const { proposed, recorded } = leases.link;
  return !proposed && recorded?.pausedFor === wanted.pausedFor ? REPAIR_PRINCIPAL : NOBODY;
}

/**
 * Without a record, only the manager knows which indexes are in use. An earlier release's record counts as none, because its
 * manager may have chosen a version that had the same indexes then, and has others now.
 */
function lacksVersion({ lifecycle, leases, applications, application, wanted }: LifecycleContext): boolean {
  const isMigrated = wanted?.dataFormat === DATA_FORMAT;
  if (isMigrated && lifecycle.hasHeardManager) return false;
  const version = isMigrated ? leases.link.recorded?.application?.current : undefined;
  return version ? !applications.of(version) : applications.deployed.some((each) => differInIndexes(each, application));
}

const differInIndexes = (one: RegulatedApplication, other: RegulatedApplication): boolean =>
  [...(one.indexLayout ?? [])].some(([type, layout]) => (other.indexLayout?.get(type) ?? layout) !== layout);

export const isHeld = (regulator: LifecycleContext, { record }: PendingRequest): boolean =>
  (pausedFor(regulator) ?? record.clientId) !== record.clientId;

/** The requests that waited through a pause are no sign of overload. */
export const hasPauseBacklog = ({ lifecycle, step }: LifecycleContext): boolean =>
  step.now < lifecycle.pause.until + 2 * INDEX_PAUSE_MS;

export const pendingOf = ({ logs }: LifecycleContext, principal: string): PendingRequest | undefined =>
  [...logs.allPending()].find(({ record }) => record.clientId === principal);

const isDrained = ({ logs }: LifecycleContext): boolean =>
  ![...logs.allPending()].some(({ state }) => state === "running" || state === "doomed" || state === "surviving");

function endPause({ lifecycle, step }: LifecycleContext): void {
  lifecycle.pause = { until: Math.min(lifecycle.pause.until, step.now) };
}

/** Steps of repairs and builds run one at a time, so that none runs after a later one. A build's steps begin and end its pause. */
export function admitsStep(regulator: LifecycleContext, key: string, { clientId, indexStep }: AdmitRequest): boolean {
  if (clientId === REPAIR_PRINCIPAL) return pausedFor(regulator) === clientId && !pendingOf(regulator, clientId);
  if (!indexStep) return true;
  const { lifecycle, attribution, step } = regulator;
  if (indexStep.order !== (attribution.versions.choice?.order ?? 0) || isBehindRecord(regulator)) return false;
  const until = step.now < lifecycle.pause.until ? lifecycle.pause.until : step.now + INDEX_PAUSE_MS;
  const isAdmitted = !pendingOf(regulator, INDEX_PRINCIPAL) && (!indexStep.pauses || isDrained(regulator));
  if (indexStep.pauses) lifecycle.pause = isAdmitted ? { until, lastStep: key } : { until };
  else endPause(regulator);
  return isAdmitted;
}

/** What takes effect of the manager's configuration. While a switch is undecided, the old version number makes it send again. */
export function screenConfiguration(regulator: LifecycleContext, sent: Configuration): Configuration {
  const { lifecycle, applications, attribution, leases, wanted } = regulator;
  const { application: choice, ...others } = sent;
  const refused = { ...others, ...(wanted?.application && { application: wanted.application }) };
  const undecided = { ...refused, version: wanted?.version ?? 0 };
  if (isBehindRecord(regulator)) return undecided;
  if (choice?.afterStep === undefined && wanted?.application?.afterStep !== undefined) endPause(regulator);
  if (choice?.afterStep === undefined || choice.order === wanted?.application?.order) return sent;
  // Only the lease shows that no predecessor can still have the switch recorded.
  if (!isPrimary(regulator)) return undecided;
  if (lifecycle.pause.lastStep === choice.afterStep) {
    if (pausedFor(regulator) === INDEX_PRINCIPAL && applications.of(choice.current)) {
      leases.link.propose(sent);
      return undecided;
    }
    endPause(regulator);
  }
  attribution.versions.refusedStep = choice.afterStep;
  attribution.versions.statusAt = 0;
  return refused;
}

/** Brings the masters' record up to date, or returns the configuration that follows from a newer one. */
export function reconcileRecord(regulator: LifecycleContext): Configuration | undefined {
  const { wanted, lifecycle } = regulator;
  const { link } = regulator.leases;
  const { proposed, recorded } = link;
  if (!wanted || !recorded) return undefined;
  const last = proposed ?? recorded;
  const differs = last.pausedFor !== wanted.pausedFor || last.application?.current !== wanted.application?.current;
  if (differs && wanted.version > last.version && lifecycle.hasHeardManager && link.claimed) link.propose(wanted);
  else if (recorded.version >= last.version) link.proposed = undefined;
  if (link.proposed) sendClaim(regulator);
  if (recorded.version <= wanted.version) return undefined;
  // The record has the version number of a configuration whose other parts this regulator may lack.
  lifecycle.hasHeardManager = false;
  const { pausedFor: _, ...others } = wanted;
  return { ...others, ...recorded };
}

/** Hands a request from before a switch to the active version. Returns what cancels a request that can no longer run. */
export function carryOver(regulator: LifecycleContext, request: PendingRequest): string | undefined {
  const { application, wanted } = regulator;
  const { record } = request;
  if (record.clientId === REPAIR_PRINCIPAL && wanted?.pausedFor === undefined) return "the end of its repair";
  if (record.applicationVersion === application.version || record.clientId === INDEX_PRINCIPAL) return undefined;
  if (!differInIndexes(applicationOf(regulator, record), application) || takeOver(regulator, request)) return undefined;
  return "a version that has other indexes and does not accept this request";
}

export function pauseStatusOf(regulator: LifecycleContext): PauseStatus {
  const { leases, lifecycle, wanted } = regulator;
  const isVerified = leases.placement.domains.every(
    (domain) =>
      isUsable(regulator, domain) &&
      !lifecycle.survivors.holdsUp(domain) &&
      readPointOf(regulator, domain) === lifecycle.ancestors.headOf(chainClusterOf(domain)),
  );
  const isReady = pausedFor(regulator) === REPAIR_PRINCIPAL && isDrained(regulator) && isVerified;
  return { repair: wanted?.pausedFor ?? null, drainedAt: isReady ? leases.link.through : null };
}
