/**
 * The pause during which a repair is written (docs/internals/protocol.md §13). Other requests are admitted and wait in L3, so none
 * reads or writes a partly repaired state. The pause is part of the manager's configuration, which is journalled.
 */
import { type PauseStatus, REPAIR_OPERATION } from "@redoubt/shared";
import { type BaseContext, isPrimary } from "../context.ts";
import { chainClusterOf, isUsable } from "../leases/index.ts";
import type { PendingRequest } from "../logs/index.ts";
import { readPointOf } from "./reads/queue.ts";
import type { LifecycleContext } from "./state.ts";

const isRepair = ({ record }: PendingRequest): boolean => record.operation === REPAIR_OPERATION;

export const isPaused = ({ wanted }: Pick<BaseContext, "wanted">, request: PendingRequest): boolean =>
  wanted?.pausedFor !== undefined && !isRepair(request);

export const pendingRepair = ({ logs }: LifecycleContext): PendingRequest | undefined =>
  [...logs.allPending()].find(isRepair);

/** In these states a request has an attempt or a read under way. */
const IN_FLIGHT: ReadonlySet<PendingRequest["state"]> = new Set(["running", "doomed", "surviving"]);

export function pauseStatusOf(regulator: LifecycleContext): PauseStatus {
  const { logs, leases, lifecycle, wanted } = regulator;
  const isDrained =
    isPrimary(regulator) &&
    ![...logs.allPending()].some(({ state }) => IN_FLIGHT.has(state)) &&
    leases.placement.domains.every(
      (domain) =>
        isUsable(regulator, domain) &&
        !lifecycle.survivors.holdsUp(domain) &&
        readPointOf(regulator, domain) === lifecycle.ancestors.headOf(chainClusterOf(domain)),
    );
  const repair = wanted?.pausedFor ?? null;
  return { repair, drainedAt: repair !== null && isDrained ? leases.link.through : null };
}
