/**
 * Validates a finished transaction and adds it to a batch. Every version that it read or replaced must still be the newest
 * in the cache, which is authoritative because this server is the only writer. Otherwise the transaction is retried.
 * Its versions enter the cache in the same step, so the order within and between batches is the commit order.
 */
import {
  type ChangeRecord,
  epochOf,
  excessOf,
  excessOfNames,
  isAbsent,
  membersOf,
  type StoredVersion,
  trimOldest,
  type VersionReference,
  type VersionWrite,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { put, send } from "../core.ts";
import { absent, manifestEntryOf } from "../digests.ts";
import { addToBatch } from "./batching.ts";
import type { Effects, Engine, Execution, Sent, Step } from "./engine.ts";
import type { ExecutionServerInput } from "./types.ts";

export type Outcome = Pick<
  Extract<ExecutionServerInput, { kind: "finished" }>,
  "reply" | "reads" | "writes" | "failure"
>;

/**
 * Describes an application fault in a run's result, which this server then does not send; undefined if there is none.
 */
export function findFlaw(
  execution: Execution,
  { reads, writes, failure }: Outcome,
  reply: string,
): [string, "thrown" | "oversize"] | undefined {
  const modes = new Map(execution.declared.map(({ object, mode }) => [object, mode]));
  const { operation, readOnly } = execution.ticket.body;
  const isKeyTaken = failure?.kind === "conflict" && failure.conflict.kind === "key";
  for (const object of reads)
    if (!modes.has(object))
      return [`access-template: ${operation} read ${object}, which it does not declare`, "thrown"];
  if (writes.length > 0 && readOnly) return [`read-only: ${operation} wrote ${writes[0]?.object}`, "thrown"];
  for (const { object } of writes) {
    const mode = modes.get(object);
    const how = mode === "read" ? "may only read" : "does not declare";
    if (mode === undefined || mode === "read")
      return [`access-template: ${operation} wrote ${object}, which it ${how}`, "thrown"];
    if (mode === "create" && !isKeyTaken && !isAbsent(execution.snapshot.get(object)?.bytes ?? null))
      return [`access-template: ${object} exists already`, "thrown"];
  }
  if (new Set(writes.map((write) => write.object)).size !== writes.length) return ["an object written twice", "thrown"];
  const excess = excessOf({ input: execution.input, reply, writes });
  return excess === undefined ? undefined : [excess, "oversize"];
}

export const excessWithIndexes = ({ input }: Execution, { reply, reads, writes }: Effects): string | undefined =>
  excessOfNames(reads, writes) ?? (writes.length > 0 ? excessOf({ input, reply, writes }) : undefined);

/** Makes this change the base for the next one, before any member has it. */
export function commit(engine: Engine, step: Step, execution: Execution, effects: Effects, handled: Sent): void {
  const { ticket, input, snapshot } = execution;
  const { reply } = effects;
  const reads = effects.reads.map((object) => referenceOf(object, snapshot.get(object)));
  const writes = composeWrites(execution, effects.writes);
  const manifest = manifestEntryOf(engine.dependencies.hasher, { ticket, reply, writes });
  const { requestId } = manifest;
  addToBatch(engine, step, { ticket, input, reply, reads, writes, manifest, handled }, execution.disposable);
  for (const [index, { object, number, epoch, parent, bytes }] of writes.entries()) {
    const { c1 } = manifest.writes[index] as VersionReference;
    engine.cache.put(object, { object, number, epoch, parent, bytes, requestId, c1 });
  }
}

export function validate(
  { cache }: Engine,
  { ticket, snapshot }: Execution,
  { reads, writes }: Effects,
): "valid" | "conflict" | "stale" {
  if (cache.epoch !== epochOf(ticket.body)) return "stale";
  if (cache.tip === undefined) return "conflict";
  if (ticket.body.pin) return "valid";
  const isCurrent = (object: string): boolean => {
    const version = cache.get(object);
    return version !== undefined && snapshot.has(object) && version?.c1 === snapshot.get(object)?.c1;
  };
  return reads.every(isCurrent) && writes.every((write) => isCurrent(write.object)) ? "valid" : "conflict";
}

export const referenceOf = (object: string, version: StoredVersion | null | undefined): VersionReference =>
  version ? { object, number: version.number, epoch: version.epoch, c1: version.c1 } : absent(object);

/** The new versions, with the snapshot's versions as parents. */
function composeWrites({ ticket, snapshot }: Execution, writes: Outcome["writes"]): VersionWrite[] {
  return writes.map(({ object, value }) => {
    const { number, epoch, c1 } = referenceOf(object, snapshot.get(object));
    return { object, number: number + 1, epoch: epochOf(ticket.body), parent: { number, epoch, c1 }, bytes: value };
  });
}

const RESULTS_MAX = 64;

/**
 * Finishes a shadow run (docs/internals/protocol.md §6), which repeats a request on the state that a failed attempt started from.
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
    writes: composeWrites(execution, effects.writes),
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
  for (const member of membersOf(body)) put(step, send("state-replica", member, message));
}
