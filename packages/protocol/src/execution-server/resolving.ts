/**
 * Requests whose objects depend on stored data (ADR 0029). Their scope is worked out from the cache, and again after each fetch,
 * until nothing is missing. Index writes are added at the commit, on the newest pages, so that requests which only insert into
 * the same index do not conflict.
 */
import { epochOf, isAbsent, LIMITS, REPAIR_OPERATION, RESULTS_OBJECT, type StoredVersion } from "@redoubt/shared";
import type { DataFailure, DataPort, ReadBytes } from "../application-port.ts";
import type { Effects, Engine, Execution } from "./engine.ts";

/** The version to work on: the execution's own, else the cache's. Undefined when it has not been fetched. */
export function knownVersion(engine: Engine, execution: Execution, object: string): StoredVersion | null | undefined {
  if (execution.at) return execution.snapshot.get(object);
  return engine.cache.epoch === epochOf(execution.ticket.body) ? engine.cache.get(object) : undefined;
}

const readerOf =
  (engine: Engine, execution: Execution): ReadBytes =>
  (object) => {
    if (object === RESULTS_OBJECT) return execution.ticket.body.pin?.results;
    const version = knownVersion(engine, execution, object);
    return version === null ? null : version?.bytes;
  };

/** Also adds each version that it finds to `found`. */
const recordingReaderOf =
  (engine: Engine, execution: Execution, found: Map<string, StoredVersion | null>): ReadBytes =>
  (object) => {
    const version = knownVersion(engine, execution, object);
    if (version !== undefined) found.set(object, version);
    return readerOf(engine, execution)(object);
  };

/**
 * Before its first attempt, no client or lease holder knows a request's seed. An object that is named after it can exist
 * only if the request has run before, and is not fetched. The replicas check its absence like any other read.
 */
function readerOfNew({ cache }: Engine, { ticket: { body }, at }: Execution): ReadBytes | undefined {
  if (at || body.attempt > 1 || cache.epoch !== epochOf(body)) return undefined;
  return (object) => {
    cache.put(object, null);
    return null;
  };
}

/**
 * Call before the index writes of a run that is valid. A unique value that is made from the request's new ID is as new as the
 * ID, and is not fetched either. Returns that ID.
 */
export function assumeNewValues(engine: Engine, execution: Execution, { writes }: Effects): string | undefined {
  const { data, ticket, input } = execution;
  const readNew = writes.length > 0 ? readerOfNew(engine, execution) : undefined;
  const names = readNew && data?.newNames?.(ticket.body, input, writes);
  if (!readNew || !names) return undefined;
  for (const [object, version] of execution.snapshot) if (version && object.includes(names.id)) return undefined;
  for (const holder of names.holders) if (engine.cache.get(holder) === undefined) readNew(holder);
  return names.id;
}

/** Whether the run has met an object that is named after its own seed. */
export function hasRunBefore({ data, shadow, ticket, input, snapshot }: Execution): boolean {
  if (!data || shadow || ticket.body.operation === REPAIR_OPERATION) return false;
  let exists = false;
  const readNew: ReadBytes = (object) => {
    exists ||= !isAbsent(snapshot.get(object)?.bytes ?? null);
    return null;
  };
  data.resolve(ticket.body, input, () => undefined, readNew);
  return exists;
}

/** Sets the execution's objects to its scope, as far as that is known, or to those that led to a failure. */
export function resolveScope(engine: Engine, execution: Execution, data: DataPort): DataFailure | undefined {
  const { ticket, input } = execution;
  // The input of a repair names all of its objects.
  if (ticket.body.operation === REPAIR_OPERATION) return undefined;
  const scope = data.resolve(ticket.body, input, readerOf(engine, execution), readerOfNew(engine, execution));
  if (scope.kind === "failed") {
    // These versions suffice to meet the failure again.
    const found = new Map<string, StoredVersion | null>();
    data.resolve(ticket.body, input, recordingReaderOf(engine, execution, found));
    execution.objects = [...found.keys()];
    return scope;
  }
  execution.declared = scope.access;
  execution.objects = scope.access.map(({ object }) => object);
  return undefined;
}

/** The handler's effects with the index reads and writes that follow; `incomplete` while index objects have to be fetched. */
export function withIndexWrites(
  engine: Engine,
  execution: Execution,
  data: DataPort,
  { reply, reads, writes }: Effects,
):
  | (DataFailure & Pick<Effects, "reads">)
  | { readonly kind: "incomplete" }
  | { readonly kind: "complete"; readonly effects: Effects } {
  const derived = data.deriveIndexWrites(writes, readerOf(engine, execution));
  if (derived.kind === "failed") {
    const found = new Map<string, StoredVersion | null>();
    data.deriveIndexWrites(writes, recordingReaderOf(engine, execution, found));
    execution.snapshot = new Map([...execution.snapshot, ...found]);
    return { ...derived, reads: [...reads, ...found.keys()] };
  }
  const needed = new Set([...execution.declared.map(({ object }) => object), ...derived.reads]);
  const upcoming = execution.shadow ? [] : (derived.upcoming ?? []);
  for (const object of upcoming) if (needed.size < LIMITS.versionsPerChangeMax) needed.add(object);
  execution.objects = [...needed];
  const snapshot = new Map(execution.snapshot);
  for (const object of derived.reads) {
    const version = knownVersion(engine, execution, object);
    if (version === undefined) return { kind: "incomplete" };
    snapshot.set(object, version);
  }
  execution.snapshot = snapshot;
  const allWrites = [...writes, ...derived.writes];
  const allReads = new Set([...reads, ...derived.reads]);
  // A write is encoded without its name and parent if the read at the same position names them.
  const replaced = allWrites.map(({ object }) => object).filter((object) => allReads.has(object));
  return { kind: "complete", effects: { reply, reads: [...new Set([...replaced, ...allReads])], writes: allWrites } };
}
