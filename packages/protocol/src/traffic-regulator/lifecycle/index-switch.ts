/**
 * The regulator's part in activating a version with other indexes (ADR 0046). The active version does not maintain them, so
 * the build's last steps run in a pause, in which other requests are admitted but not dispatched. The new version takes over
 * only if that pause is still in force, and then no request runs under the old one again.
 *
 * A pause is not journalled. One that ends, with a timeout or with this process, only makes the manager try again.
 */
import { type ApplicationChoice, INDEX_PRINCIPAL, type IndexStep } from "@redoubt/shared";
import { applicationOf } from "../attribution/index.ts";
import type { PendingRequest } from "../logs/index.ts";
import type { RegulatedApplication } from "../types.ts";
import type { IndexPause, LifecycleContext } from "./state.ts";

/** The longest that requests wait while a version with other indexes takes over. @limit Contracts and queries */
const INDEX_PAUSE_MS = 4_000;

export const isPaused = ({ lifecycle, step }: LifecycleContext): boolean =>
  lifecycle.pause !== undefined && step.now < lifecycle.pause.until;

/** The requests that waited through a pause are no sign of overload. */
export const hasPauseBacklog = ({ lifecycle, step }: LifecycleContext): boolean =>
  step.now < lifecycle.pausedAt + 2 * INDEX_PAUSE_MS;

const isIndexStep = ({ record }: PendingRequest): boolean => record.clientId === INDEX_PRINCIPAL;

export const isHeldByPause = (regulator: LifecycleContext, request: PendingRequest): boolean =>
  isPaused(regulator) && !isIndexStep(request);

/** A backup's logs may lack a switch that its predecessor made, so after a start only the manager knows the active version. */
export const mayHaveMissedSwitch = ({ lifecycle, applications, application }: LifecycleContext): boolean =>
  !lifecycle.hasHeardManager && applications.deployed.some((other) => differInIndexes(other, application));

function differInIndexes(one: RegulatedApplication, other: RegulatedApplication): boolean {
  for (const [type, layout] of one.indexLayout ?? [])
    if ((other.indexLayout?.get(type) ?? layout) !== layout) return true;
  return false;
}

/** Begins, continues or ends the pause. False if the request is to be refused. */
export function admitsIndexStep(regulator: LifecycleContext, key: string, { order, pauses }: IndexStep): boolean {
  const { lifecycle, attribution, step } = regulator;
  if (order !== (attribution.versions.choice?.order ?? 0)) return false;
  const until = isPaused(regulator) ? (lifecycle.pause as IndexPause).until : step.now + INDEX_PAUSE_MS;
  const isAdmitted = !hasIndexStep(regulator) && (!pauses || isDrained(regulator));
  lifecycle.pause = pauses ? { until, lastStep: isAdmitted ? key : undefined } : undefined;
  if (pauses) lifecycle.pausedAt = step.now;
  return isAdmitted;
}

/** A step whose reply the manager gave up on must not run after later ones. */
function hasIndexStep({ logs }: LifecycleContext): boolean {
  for (const request of logs.inProgress()) if (isIndexStep(request)) return true;
  return false;
}

/** No ticket is out. */
function isDrained({ logs }: LifecycleContext): boolean {
  for (const { state } of logs.inProgress())
    if (state === "running" || state === "doomed" || state === "surviving") return false;
  return true;
}

/** Whether the manager's choice may take effect. One without a condition ends the pause of the choice that it confirms. */
export function acceptsChoice(regulator: LifecycleContext, choice: ApplicationChoice | undefined): boolean {
  const { lifecycle, applications } = regulator;
  const { versions } = regulator.attribution;
  lifecycle.hasHeardManager = true;
  if (choice?.afterStep === undefined) {
    if (regulator.wanted?.application?.afterStep !== undefined) lifecycle.pause = undefined;
    return true;
  }
  if (choice.order === versions.choice?.order) return true;
  if (isPaused(regulator) && lifecycle.pause?.lastStep === choice.afterStep && applications.of(choice.current))
    return true;
  if (lifecycle.pause?.lastStep === choice.afterStep) lifecycle.pause = undefined;
  versions.refusedStep = choice.afterStep;
  versions.statusAt = 0;
  return false;
}

/** Its version would read or write indexes that the active one does not maintain, or miss some that it does. */
export function isOutdated(regulator: LifecycleContext, request: PendingRequest): boolean {
  const { application } = regulator;
  if (request.record.applicationVersion === application.version || isIndexStep(request)) return false;
  return differInIndexes(applicationOf(regulator, request.record), application);
}
