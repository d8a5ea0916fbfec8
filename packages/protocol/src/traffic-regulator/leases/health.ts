/**
 * Tracks which replicas and masters are reachable. An execution server's silence counts against it only while enough of
 * them are.
 */
import type { ServerName } from "@redoubt/shared";
import type { Attempt } from "../logs/index.ts";
import { askMember } from "./messages.ts";
import type { LeasesContext } from "./state.ts";

export const HEARD_WITHIN_MS = 1_500;
const PING_AFTER_MS = 500;

/** Until a reply has been released there is nothing to probe a member with, so it counts as reachable. */
export const isHeard = (regulator: LeasesContext, server: ServerName): boolean =>
  regulator.leases.lastReleased === undefined || isHeardWithin(regulator, server, HEARD_WITHIN_MS);

/** A member that answers its probes never pauses this long; one that restarts does. */
const GAP_MS = 250;
const PROBE_MS = 50;
/** Time for an execution server to send a change again, or to fetch again, once a member is back. */
const STEADY_MS = 500;
/** On a machine too busy for steady answers, any recent answer is accepted after this long. */
const STEADY_WAIT_MAX_MS = 10_000;

export function noteHeard(
  { leases: { heard, silent, steadySince, returnedAt }, step: { now } }: LeasesContext,
  member: ServerName,
): void {
  if (silent.delete(member)) returnedAt.set(member, now);
  if (now - (heard.get(member) ?? Number.NEGATIVE_INFINITY) > GAP_MS) steadySince.set(member, now);
  heard.set(member, now);
}

/**
 * Whether a member's not having a result says something about the execution server: the member has answered without a gap, either since
 * before the work began or for long enough after its deadline, and it still does. A member that was restarting cannot testify.
 */
export function isWitness(
  regulator: LeasesContext,
  member: ServerName,
  { startedAt, limitMs }: Pick<Attempt, "startedAt" | "limitMs">,
): boolean {
  const { lastReleased, heard, steadySince } = regulator.leases;
  if (lastReleased === undefined) return true;
  const dueAt = startedAt + limitMs;
  const heardAt = heard.get(member) ?? Number.NEGATIVE_INFINITY;
  if (regulator.step.now - dueAt >= STEADY_WAIT_MAX_MS) return isHeard(regulator, member);
  if (heardAt < dueAt || !isHeardWithin(regulator, member, GAP_MS)) return false;
  const since = steadySince.get(member) ?? heardAt;
  return since <= startedAt - STEADY_MS || heardAt - Math.max(since, dueAt) >= STEADY_MS;
}

/** Probes members often enough that a gap in their answers is significant. */
export function probe(regulator: LeasesContext, members: readonly ServerName[]): void {
  const { lastReleased, probedAt } = regulator.leases;
  const { now } = regulator.step;
  for (const member of members) {
    if (!lastReleased || now - (probedAt.get(member) ?? Number.NEGATIVE_INFINITY) < PROBE_MS) continue;
    probedAt.set(member, now);
    askMember(regulator, member, { ...lastReleased, test: false, reply: false, escalate: false });
  }
}

export const isHeardWithin = (regulator: LeasesContext, server: ServerName, ms: number): boolean =>
  regulator.step.now - (regulator.leases.heard.get(server) ?? Number.NEGATIVE_INFINITY) <= ms;

export const isQuorumReachable = (regulator: LeasesContext, servers: readonly ServerName[], needed: number): boolean =>
  regulator.leases.link.isHeard(regulator.step.now, HEARD_WITHIN_MS) &&
  servers.filter((server) => isHeard(regulator, server)).length >= Math.min(needed, servers.length);

/** Checks a silent member's liveness by asking about a request that it must hold. */
export function ping(regulator: LeasesContext, member: ServerName): void {
  const { lastReleased, heard } = regulator.leases;
  if (!lastReleased || regulator.step.now - (heard.get(member) ?? Number.NEGATIVE_INFINITY) < PING_AFTER_MS) return;
  askMember(regulator, member, { ...lastReleased, test: false, reply: false, escalate: false });
}
