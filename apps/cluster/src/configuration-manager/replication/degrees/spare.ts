/** Whether a group can do without one of its servers, before an administrator stops or isolates that one. */
import { setTimeout as pause } from "node:timers/promises";
import type { Registry } from "../../membership/registry.ts";
import { isLive, type ServerView } from "../../membership/views.ts";
import type { Degrees } from "./degrees.ts";

/** A server that has just started is usually ready within this time. */
const READY_LIMIT_MS = 15_000;
const POLL_MS = 250;

export interface SpareParts {
  readonly registry: Pick<Registry, "of" | "isSound">;
  readonly degrees: Pick<Degrees, "statusOf">;
  /** Why the target's copy of the history is still needed. */
  readonly historyObstacle?: () => string | undefined;
}

type Target = Pick<ServerView, "server" | "component">;

const unreadyOf = ({ registry }: SpareParts, { component }: Target): ServerView[] =>
  registry.of(component).filter((view) => isLive(view) && view.unready !== undefined);

/** The faults that the group tolerates, the target's among them. A target that has failed already is no further fault. */
export function toleratedWith(parts: SpareParts, target: Target): number {
  const { faultsToleratedNow, faultsToleratedByDesign, live, quorum } = parts.degrees.statusOf(target.component);
  const group = parts.registry.of(target.component);
  if (group.some((view) => view.server === target.server && !isLive(view)))
    return group.filter((view) => parts.registry.isSound(view)).length + 1 - quorum;
  const unready = unreadyOf(parts, target);
  if (!unready.some(({ server }) => server === target.server)) return faultsToleratedNow;
  return Math.min(faultsToleratedByDesign, faultsToleratedNow + 1, live - unready.length + 1 - quorum);
}

/** Waits briefly while the group lacks only the readiness or the history of running servers. Resolves with a sentence for each that is still not ready. */
export async function awaitSpare(parts: SpareParts, target: Target, limitMs = READY_LIMIT_MS): Promise<string> {
  const others = (): ServerView[] => unreadyOf(parts, target).filter(({ server }) => server !== target.server);
  const isNeeded = (): boolean =>
    toleratedWith(parts, target) < 1 ? others().length > 0 : parts.historyObstacle?.() !== undefined;
  for (let usedMs = 0; usedMs < limitMs && isNeeded(); usedMs += POLL_MS) await pause(POLL_MS);
  return others()
    .map(({ server, unready }) => ` ${server} is not ready: ${unready}.`)
    .join("");
}
