/**
 * A reply is released as soon as every member holds its change, which is a moment before the masters verify it. So whoever
 * reads "everything up to now" must first wait for the changes that are pending.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { ServerName } from "@redoubt/shared";
import type { StateLink } from "../../links/state-link.ts";

/** How long a search or the change feed waits for answered requests to be verified. Then it goes on without them. @limit Administration */
const PENDING_WAIT_MS = 5_000;
/** How long an export, a check or a repair plan waits for that. Then it fails. @limit Administration */
export const COMPLETE_WAIT_MS = 20_000;
const POLL_MS = 20;
/** Changes are verified in order, so the newest stand for all. */
const NEWEST = 64;

type Replicas = Pick<StateLink, "replicas" | "pendingOn">;

/** True once a majority of the replicas has none of its present changes pending, so a minority can neither end nor prolong the wait. */
export async function awaitPendingChanges(state: Replicas, waitMs = PENDING_WAIT_MS): Promise<boolean> {
  const { replicas } = state;
  const endsAt = performance.now() + waitMs;
  const open = new Set<Promise<unknown>>();
  let behind = 0;
  const isWaiting = (): boolean => open.size > 0 && 2 * open.size >= replicas.length && performance.now() < endsAt;
  for (const replica of replicas) {
    const decided: Promise<unknown> = decidedOn(state, replica, isWaiting).then((isDone) => {
      if (!isDone) behind++;
      open.delete(decided);
    });
    open.add(decided);
  }
  while (isWaiting()) await Promise.race(open);
  return replicas.length === 0 || 2 * (open.size + behind) < replicas.length;
}

async function decidedOn(state: Replicas, replica: ServerName, isWaiting: () => boolean): Promise<boolean> {
  let pending = await state.pendingOn(replica, { limit: NEWEST });
  const to = pending.reduce((latest, { admittedAt }) => Math.max(latest, admittedAt), 0);
  while (pending.length > 0 && isWaiting()) {
    await pause(POLL_MS);
    pending = await state.pendingOn(replica, { limit: 1, to });
  }
  return pending.length === 0;
}
