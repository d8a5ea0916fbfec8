/**
 * Validates a finished transaction, assigns its serial, links it into the chains and sends it. Every version that it
 * read or replaced must still be the newest in the cache, which is authoritative because this server is the only
 * writer. Otherwise the transaction is retried. Validation and multicast happen in one step, so serials and links
 * follow commit order.
 */
import {
  type ChainLink,
  type ChangeRecord,
  type ChangeSummary,
  type Digest,
  excessOf,
  LIMITS,
  type StoredVersion,
  trimOldest,
  type VersionReference,
  type VersionWrite,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { put, send } from "../core.ts";
import { absent, digestChange, summarize } from "../digests.ts";
import { namesLength } from "../well-formed.ts";
import type { Effects, Engine, Execution, Step } from "./engine.ts";
import type { ExecutionServerInput } from "./types.ts";

export type Outcome = Pick<Extract<ExecutionServerInput, { kind: "finished" }>, "reply" | "reads" | "writes">;

/**
 * Describes an application fault in a run's result, which this server then does not send; undefined if there is none.
 */
export function findFlaw(
  execution: Execution,
  { reads, writes }: Outcome,
  reply: string,
): [string, "thrown" | "oversize"] | undefined {
  const modes = new Map(execution.declared.map(({ object, mode }) => [object, mode]));
  const { operation, readOnly } = execution.ticket.body;
  for (const object of reads)
    if (!modes.has(object))
      return [`access-template: ${operation} read ${object}, which it does not declare`, "thrown"];
  if (writes.length > 0 && readOnly) return [`read-only: ${operation} wrote ${writes[0]?.object}`, "thrown"];
  for (const { object } of writes) {
    const mode = modes.get(object);
    const how = mode === "read" ? "may only read" : "does not declare";
    if (mode === undefined || mode === "read")
      return [`access-template: ${operation} wrote ${object}, which it ${how}`, "thrown"];
    if (mode === "create" && execution.snapshot.get(object))
      return [`access-template: ${object} exists already`, "thrown"];
  }
  if (new Set(writes.map((write) => write.object)).size !== writes.length) return ["an object written twice", "thrown"];
  const excess = excessOf({ input: execution.input, reply, writes });
  return excess === undefined ? undefined : [excess, "oversize"];
}

export function excessWithIndexes({ input }: Execution, { reply, reads, writes }: Effects): string | undefined {
  const { versionsPerChangeMax, namesPerChangeBytesMax } = LIMITS;
  if (reads.length > versionsPerChangeMax)
    return `the request touches ${reads.length} objects and index pages; at most ${versionsPerChangeMax} expected`;
  if (reads.join("").length + namesLength(writes) > namesPerChangeBytesMax)
    return `the names of the objects that the request touches have more than ${namesPerChangeBytesMax} bytes`;
  return writes.length > 0 ? excessOf({ input, reply, writes }) : undefined;
}

export function commit(engine: Engine, step: Step, execution: Execution, effects: Effects): void {
  const record = composeRecord(engine, execution, effects);
  const summary = summarize(engine.dependencies.hasher, record);
  const digest = digestChange(engine.dependencies.hasher, summary);
  adopt(engine, record, summary, digest);
  engine.outgoing.multicast(engine, step, record, digest);
  engine.cache.shrink(() => engine.outgoing.writtenObjects());
}

export function validate(
  engine: Engine,
  { ticket, snapshot }: Execution,
  { reads, writes }: Effects,
): "valid" | "conflict" | "stale" {
  const newest = new Map<string, StoredVersion | null>();
  for (const { cluster, epoch } of ticket.body.clusters) {
    const cached = engine.cache.get(cluster, epoch);
    if (!cached) return "stale";
    if (cached.tip === undefined) return "conflict";
    for (const object of snapshot.keys()) {
      const version = cached.objects.get(object);
      if (version !== undefined) newest.set(object, version);
    }
  }
  const isCurrent = (object: string): boolean => {
    const version = newest.get(object);
    return version !== undefined && version?.c1 === snapshot.get(object)?.c1;
  };
  return reads.every(isCurrent) && writes.every((write) => isCurrent(write.object)) ? "valid" : "conflict";
}

export const referenceOf = (object: string, version: StoredVersion | null | undefined): VersionReference =>
  version ? { object, number: version.number, epoch: version.epoch, c1: version.c1 } : absent(object);

/** The new versions, with the snapshot's versions as parents. */
export function composeWrites(engine: Engine, execution: Execution, writes: Outcome["writes"]): VersionWrite[] {
  const epochs = new Map(execution.ticket.body.clusters.map(({ cluster, epoch }) => [cluster, epoch]));
  return writes.map(({ object, value }) => {
    const { number, epoch, c1 } = referenceOf(object, execution.snapshot.get(object));
    const cluster = engine.applications.clusterOf(object);
    const newEpoch = (cluster === undefined ? undefined : epochs.get(cluster)) ?? 0;
    return { object, number: number + 1, epoch: newEpoch, parent: { number, epoch, c1 }, bytes: value };
  });
}

function composeRecord(engine: Engine, execution: Execution, { reply, reads, writes }: Effects): ChangeRecord {
  const { ticket, input, snapshot } = execution;
  const epochs = ticket.body.clusters.map((entry) => entry.epoch);
  const serial = Math.max(...epochs.map((epoch) => engine.serials.get(epoch) ?? 0)) + 1;
  for (const epoch of epochs) engine.serials.set(epoch, serial);
  const links = ticket.body.clusters.map((entry): ChainLink => {
    const cached = engine.cache.get(entry.cluster, entry.epoch);
    return {
      cluster: entry.cluster,
      epoch: entry.epoch,
      predecessorSerial: cached?.lastSerial ?? 0,
      follows: cached?.tip ?? ZERO_DIGEST,
    };
  });
  return {
    ticket,
    input,
    reply,
    reads: reads.map((object) => referenceOf(object, snapshot.get(object))),
    writes: composeWrites(engine, execution, writes),
    serial,
    links,
  };
}

/** Makes this change the base for the next one, before any member has it. */
function adopt(engine: Engine, record: ChangeRecord, { writes }: ChangeSummary, digest: Digest): void {
  const { body } = record.ticket;
  for (const { cluster, epoch } of body.clusters) {
    const cached = engine.cache.get(cluster, epoch);
    if (!cached) continue;
    cached.lastSerial = record.serial;
    if (!body.readOnly) cached.tip = digest;
  }
  for (const [index, { object, number, epoch, parent, bytes }] of record.writes.entries()) {
    const cluster = engine.applications.clusterOf(object);
    const cached = cluster === undefined ? undefined : engine.cache.get(cluster, epoch);
    const c1 = writes[index]?.c1;
    if (cached && c1)
      engine.cache.put(cached, object, { object, number, epoch, parent, bytes, requestId: body.requestId, c1 });
  }
}

const RESULTS_MAX = 64;

/**
 * Finishes a shadow run (docs/PROTOCOL.md §6), which repeats a request on the state that a failed attempt started from.
 * The result goes to the testers and is then discarded. It affects neither the cache nor the chains.
 */
export function finishShadow(engine: Engine, step: Step, execution: Execution, effects: Effects): void {
  const { ticket, input, snapshot, shadow } = execution;
  if (!shadow) return;
  const record: ChangeRecord = {
    ticket,
    input,
    reply: effects.reply,
    reads: effects.reads.map((object) => referenceOf(object, snapshot.get(object))),
    writes: composeWrites(engine, execution, effects.writes),
    serial: 1,
    links: ticket.body.clusters.map(({ cluster, epoch }) => ({
      cluster,
      epoch,
      predecessorSerial: 0,
      follows: ZERO_DIGEST,
    })),
  };
  engine.shadowResults.set(shadow.run, record);
  trimOldest(engine.shadowResults, RESULTS_MAX);
  sendShadowResult(step, shadow.run, record);
}

/** To every member of the home cluster, or in the basic profile to the ticket's acceptance test servers. */
export function sendShadowResult(step: Step, run: string, record: ChangeRecord): void {
  const { body } = record.ticket;
  const message = { kind: "shadowResult", run, record } as const;
  if (body.profile === "basic") {
    for (const tester of body.testers) put(step, send("acceptance-test-server", tester, message));
    return;
  }
  const home = body.clusters.find((entry) => entry.cluster === body.home);
  for (const member of home?.members ?? []) put(step, send("state-replica", member, message));
}
