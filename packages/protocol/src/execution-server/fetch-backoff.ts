/**
 * When a fetch for a query or an index write may be repeated. Such a fetch takes several rounds and makes each replica evaluate
 * the scope. Repeating it at a fixed short interval overloads replicas that are only slow, and an empty cache then never fills.
 */
import type { Engine, Execution, Fetch } from "./engine.ts";
import { knownVersion } from "./resolving.ts";

const FIRST_MS = 500;
const LONGEST_MS = 2_000;

/** Records a round that is being sent. The interval doubles while nothing new is asked for. */
export function noteRound(fetch: Fetch, asked: ReadonlySet<string>, now: number): void {
  const isNew = fetch.backoffMs === 0 || [...asked].some((object) => !fetch.asked.has(object));
  fetch.backoffMs = isNew ? FIRST_MS : Math.min(LONGEST_MS, 2 * fetch.backoffMs);
  fetch.askedAt = now;
  fetch.asked = asked;
}

export const isBackingOff = ({ data, fetch }: Execution, now: number): boolean =>
  data !== undefined && fetch !== undefined && now < fetch.askedAt + fetch.backoffMs;

/** True while none of the objects of the latest round has arrived, so that evaluating the scope again would be wasted. */
export function isStillWaiting(engine: Engine, execution: Execution): boolean {
  const asked = [...(execution.fetch?.asked ?? [])];
  if (execution.data === undefined || asked.length === 0) return false;
  return asked.every((object) => knownVersion(engine, execution, object) === undefined);
}

/**
 * True if the scope and the index writes would come out as for the latest round. For a large request, working them out
 * can take longer than the backoff, and no other request is served meanwhile.
 */
export function isUnchanged(engine: Engine, execution: Execution): boolean {
  const { fetch, objects, running } = execution;
  if (running !== undefined || fetch?.basis.length !== objects.length || !isStillWaiting(engine, execution))
    return false;
  return objects.every((object, index) => knownVersion(engine, execution, object) === fetch.basis[index]);
}
