/** Decides which requests the members answer themselves (docs/internals/protocol.md §3). */
import type { Digest } from "@redoubt/shared";
import { applicationOf } from "../../attribution/index.ts";
import type { BaseContext } from "../../context.ts";
import { chainClusterOf, type Domain } from "../../leases/index.ts";
import type { PendingRequest } from "../../logs/index.ts";
import type { LifecycleContext } from "../state.ts";
import { transition } from "../transitions.ts";

/** Rounds without a result after which a derived read goes to an execution server. @limit Replication */
export const ROUNDS_MAX = 3;

const allowsDerivedReads = ({ wanted }: Pick<BaseContext, "wanted">): boolean =>
  wanted?.profile === "optimized" && !wanted.strictPaper && !wanted.executesReads;

export const readPointOf = (
  { lifecycle: { reads, ancestors } }: LifecycleContext,
  domain: Domain,
): Digest | undefined => reads.points.of(domain, ancestors.headOf(chainClusterOf(domain)));

/** Queues the request for the next round, unless it needs an execution server. */
export function tryDerivedRead(regulator: LifecycleContext, request: PendingRequest): boolean {
  const { record, isForReadBatch, readRounds } = request;
  if (!isForReadBatch || readRounds >= ROUNDS_MAX || !allowsDerivedReads(regulator)) return false;
  if (!applicationOf(regulator, record).derivedReads?.has(record.operation)) return false;
  if (!transition(regulator, request, "dispatched")) return false;
  regulator.lifecycle.reads.queue.push(request);
  return true;
}

/** False once the request has been cancelled, or the masters have reported the outcome of an earlier attempt. */
export const isReading = ({ state, current }: PendingRequest): boolean => state === "running" && !current;
