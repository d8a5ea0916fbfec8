/**
 * Provides the objects and the chain tip that an execution needs: from the cache or, the first time in an epoch, from the
 * replicas. All declared objects are taken at one instant, so the transaction sees a consistent snapshot.
 */

import { epochOf, membersOf, type StoredVersion, type VersionReference } from "@redoubt/shared";
import { put, send } from "../core.ts";
import { closeBeforeFetch } from "./batching.ts";
import { referenceOf } from "./commit.ts";
import type { Engine, Execution, Fetch, Step } from "./engine.ts";
import { noteRound } from "./fetch-backoff.ts";
import { knownVersion } from "./resolving.ts";
import { FetchTally } from "./tally.ts";

const FETCH_RETRY_MS = 100;
export const NOTHING: ReadonlyMap<string, VersionReference> = new Map();

interface Needs {
  readonly objects: ReadonlySet<string>;
  readonly at: ReadonlyMap<string, VersionReference>;
  readonly isTipMissing: boolean;
}

const NO_NEEDS: Needs = { objects: new Set(), at: NOTHING, isTipMissing: false };

export function needsOf({ cache }: Engine, execution: Execution): Needs | "stale" {
  const { ticket, objects, shadow, at } = execution;
  if (shadow) return snapshotNeeds(execution, false);
  if (cache.epoch !== epochOf(ticket.body)) return "stale";
  const isTipMissing = cache.tip === undefined;
  if (at) return snapshotNeeds(execution, isTipMissing);
  const missing = objects.filter((object) => cache.get(object) === undefined);
  return missing.length > 0 || isTipMissing ? { objects: new Set(missing), at: NOTHING, isTipMissing } : NO_NEEDS;
}

/** A pin names all objects in advance, so one round fetches them. */
const snapshotObjects = ({ ticket, objects }: Execution): readonly string[] =>
  ticket.body.pin ? [...new Set([...objects, ...ticket.body.pin.reads.map(({ object }) => object)])] : objects;

function snapshotNeeds(execution: Execution, isTipMissing: boolean): Needs {
  const missing = new Set<string>();
  const at = new Map<string, VersionReference>();
  for (const object of snapshotObjects(execution)) {
    if (execution.snapshot.has(object)) continue;
    const reference = execution.at?.get(object);
    if (reference) at.set(object, reference);
    else missing.add(object);
  }
  return { objects: missing, at, isTipMissing };
}

export function fetch(engine: Engine, step: Step, execution: Execution, needs: Needs): void {
  const { body } = execution.ticket;
  closeBeforeFetch(engine, step, execution);
  if (!execution.fetch) {
    const name = `fetch-${engine.names++}`;
    const tally = new FetchTally(engine.dependencies.hasher, body.faultsTolerated + 1);
    execution.fetch = {
      name,
      tally,
      againAt: 0,
      refusals: new Set(),
      asked: new Set(),
      askedAt: 0,
      backoffMs: 0,
      basis: [],
    };
  }
  const { name } = execution.fetch;
  noteRound(execution.fetch, new Set([...needs.objects, ...needs.at.keys()]), step.now);
  if (execution.data)
    execution.fetch.basis = execution.objects.map((object) => knownVersion(engine, execution, object));
  execution.fetches++;
  checkAgainLater(engine, step, execution, execution.fetch);
  const { ticket, input } = execution;
  const at = [...needs.at.values(), ...basisOf(execution)];
  const message = { kind: "fetch", fetch: name, ticket, input, objects: [...needs.objects], at } as const;
  for (const member of membersOf(body)) put(step, send("state-replica", member, message));
}

/** The versions that a shadow run's scope rests on so far. Replicas work the scope out from the same ones. */
function basisOf({ ticket, data, shadow, outcome, objects, snapshot }: Execution): VersionReference[] {
  if (!data || !shadow || outcome || ticket.body.pin) return [];
  return objects.filter((object) => snapshot.has(object)).map((object) => referenceOf(object, snapshot.get(object)));
}

export function adoptIntoCache({ cache }: Engine, { ticket, objects, fetch: state }: Execution): void {
  if (!state || cache.epoch !== epochOf(ticket.body)) return;
  cache.tip ??= state.tally.tip?.value;
  for (const object of objects) {
    const newest = cache.get(object) === undefined ? state.tally.newest(object) : undefined;
    if (newest) cache.put(object, newest.value);
  }
}

export function adoptIntoSnapshot(execution: Execution): void {
  const { at, fetch: state } = execution;
  const snapshot = new Map(execution.snapshot);
  for (const object of snapshotObjects(execution)) {
    if (snapshot.has(object) || !state) continue;
    const exact = state.tally.exact(object);
    const newest = at?.has(object) ? undefined : state.tally.newest(object);
    if (exact) snapshot.set(object, exact);
    else if (newest) snapshot.set(object, newest.value);
  }
  execution.snapshot = snapshot;
}

export function takeSnapshot({ cache }: Engine, { objects }: Execution): Map<string, StoredVersion | null> {
  const snapshot = new Map<string, StoredVersion | null>();
  for (const object of objects) {
    const version = cache.get(object);
    if (version !== undefined) snapshot.set(object, version);
  }
  return snapshot;
}

/** Moves it to the end of the queue, which stays in the order of the next check. */
export function checkAgainLater(engine: Engine, step: Step, execution: Execution, state: Fetch): void {
  state.againAt = step.now + FETCH_RETRY_MS;
  engine.fetching.delete(state.name);
  engine.fetching.set(state.name, execution);
}
