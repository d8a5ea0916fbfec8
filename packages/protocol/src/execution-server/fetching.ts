/**
 * Provides the objects and chain tips that an execution needs: from the cache or, the first time in an epoch, from the
 * replicas. All declared objects are taken at one instant, so the transaction sees a consistent snapshot.
 */

import type { ObjectClusterNumber, ServerName, StoredVersion, VersionReference } from "@redoubt/shared";
import { put, send } from "../core.ts";
import { referenceOf } from "./commit.ts";
import type { Engine, Execution, Fetch, Step } from "./engine.ts";
import { noteRound } from "./fetch-backoff.ts";
import { FetchTally } from "./tally.ts";

const FETCH_RETRY_MS = 100;
export const NOTHING: ReadonlyMap<string, VersionReference> = new Map();

interface Needs {
  readonly objects: ReadonlySet<string>;
  readonly at: ReadonlyMap<string, VersionReference>;
  readonly clusters: ReadonlySet<ObjectClusterNumber>;
}

export function cacheNeeds(engine: Engine, { ticket, objects }: Execution): Needs | "stale" {
  const { applications } = engine;
  const clusters = new Set<ObjectClusterNumber>();
  const missing = new Set<string>();
  for (const { cluster, epoch } of ticket.body.clusters) {
    const cached = engine.cache.get(cluster, epoch);
    if (!cached) return "stale";
    if (cached.tip === undefined) clusters.add(cluster);
  }
  const epochs = new Map(ticket.body.clusters.map(({ cluster, epoch }) => [cluster, epoch]));
  for (const object of objects) {
    const cluster = applications.clusterOf(object);
    const epoch = cluster === undefined ? undefined : epochs.get(cluster);
    if (cluster === undefined || epoch === undefined) continue;
    if (!engine.cache.get(cluster, epoch)?.objects.has(object)) missing.add(object);
  }
  return { objects: missing, at: NOTHING, clusters };
}

/** A shadow run uses its own snapshot, not the cache. */
export function shadowNeeds({ objects, shadow, snapshot }: Execution): Needs {
  const missing = new Set<string>();
  const at = new Map<string, VersionReference>();
  for (const object of objects) {
    if (snapshot.has(object)) continue;
    const reference = shadow?.at.get(object);
    if (reference) at.set(object, reference);
    else missing.add(object);
  }
  return { objects: missing, at, clusters: new Set() };
}

export function fetch(engine: Engine, step: Step, execution: Execution, needs: Needs): void {
  const { body } = execution.ticket;
  if (!execution.fetch) {
    const name = `fetch-${engine.names++}`;
    const tally = new FetchTally(engine.dependencies.hasher, body.faultsTolerated + 1);
    execution.fetch = { name, tally, againAt: 0, refusals: new Set(), asked: new Set(), askedAt: 0, backoffMs: 0 };
  }
  const { name } = execution.fetch;
  noteRound(execution.fetch, new Set([...needs.objects, ...needs.at.keys()]), step.now);
  execution.fetches++;
  checkAgainLater(engine, step, execution, execution.fetch);
  for (const [member, clusters] of clustersOfMembers(execution)) {
    const isTheirs = (object: string) => {
      const cluster = engine.applications.clusterOf(object);
      return cluster !== undefined && clusters.has(cluster);
    };
    const objects = [...needs.objects].filter(isTheirs);
    const at = [...needs.at.values()].filter((reference) => isTheirs(reference.object));
    const wantsTips = [...needs.clusters].some((cluster) => clusters.has(cluster));
    if (objects.length === 0 && at.length === 0 && !wantsTips) continue;
    const { ticket, input } = execution;
    const message = { kind: "fetch", fetch: name, ticket, input, objects, at: [...at, ...basisOf(execution)] } as const;
    put(step, send("state-replica", member, message));
  }
}

/** The versions that a shadow run's scope rests on so far. Replicas work the scope out from the same ones. */
function basisOf({ data, shadow, outcome, objects, snapshot }: Execution): VersionReference[] {
  if (!data || !shadow || outcome) return [];
  return objects.filter((object) => snapshot.has(object)).map((object) => referenceOf(object, snapshot.get(object)));
}

export function clustersOfMembers({ ticket }: Execution): Map<ServerName, Set<ObjectClusterNumber>> {
  const clusters = new Map<ServerName, Set<ObjectClusterNumber>>();
  for (const { cluster, members } of ticket.body.clusters) {
    for (const member of members) clusters.set(member, (clusters.get(member) ?? new Set()).add(cluster));
  }
  return clusters;
}

export function adoptIntoCache(engine: Engine, { ticket, objects, fetch: state }: Execution): void {
  if (!state) return;
  for (const { cluster, epoch } of ticket.body.clusters) {
    const cached = engine.cache.get(cluster, epoch);
    if (!cached) continue;
    cached.tip ??= state.tally.tip(cluster)?.value;
    for (const object of objects) {
      if (engine.applications.clusterOf(object) !== cluster || cached.objects.has(object)) continue;
      const newest = state.tally.newest(object);
      if (newest) engine.cache.put(cached, object, newest.value);
    }
  }
}

export function adoptForShadow(execution: Execution): void {
  const { shadow, objects, fetch: state } = execution;
  const snapshot = new Map(execution.snapshot);
  for (const object of objects) {
    if (snapshot.has(object) || !state) continue;
    const exact = state.tally.exact(object);
    const newest = shadow?.at.has(object) ? undefined : state.tally.newest(object);
    if (exact) snapshot.set(object, exact);
    else if (newest) snapshot.set(object, newest.value);
  }
  execution.snapshot = snapshot;
}

export function takeSnapshot(engine: Engine, { ticket, objects }: Execution): Map<string, StoredVersion | null> {
  const snapshot = new Map<string, StoredVersion | null>();
  const epochs = new Map(ticket.body.clusters.map(({ cluster, epoch }) => [cluster, epoch]));
  for (const object of objects) {
    const cluster = engine.applications.clusterOf(object);
    const epoch = cluster === undefined ? undefined : epochs.get(cluster);
    if (cluster === undefined || epoch === undefined) continue;
    const version = engine.cache.get(cluster, epoch)?.objects.get(object);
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
