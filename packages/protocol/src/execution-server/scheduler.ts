/**
 * Moves an execution from one stage to the next. The other files do the work of each stage and never call back into
 * this one.
 *
 *   wait in line ──▶ fetch ──▶ run in a worker ──▶ validate ──▶ commit ──▶ leave, and wake the next in line
 *     ▲                                               │
 *     └─────────────────── conflict ──────────────────┘
 */
import {
  type ExecutionFailedMessage,
  type Failure,
  isReadsOnlyRun,
  isViolation,
  LIMITS,
  REPAIR_OPERATION,
  trimOldest,
} from "@redoubt/shared";
import { composeReply, type DataFailure, GENESIS_OPERATION } from "../application-port.ts";
import { pinnedResults } from "../compose-test.ts";
import { put, send } from "../core.ts";
import { commit, excessWithIndexes, findFlaw, finishShadow, type Outcome, validate } from "./commit.ts";
import { type Effects, type Engine, type Execution, type Handled, handledKey, type Sent, type Step } from "./engine.ts";
import { failureEntry, withoutResult } from "./failure-entries.ts";
import { fetch, needsOf, takeSnapshot } from "./fetching.ts";
import { assumeNewValues, hasRunBefore, resolveScope, withIndexWrites } from "./resolving.ts";

const CONFLICTS_MAX = 16;
const HANDLED_MAX = 32_768;
const DETAIL_MAX = 2_000;
/** Rounds of one execution that follow an answer at once. Later ones wait for the retry, within the replicas' message budget. */
export const PROMPT_FETCHES_MAX = 48;

/** Goes as far as possible: waits in line, fetches, runs, or concludes. `isAnswer`: a replica has just answered its fetch. */
export function proceed(engine: Engine, step: Step, execution: Execution, isAnswer = false): void {
  const { data, outcome } = execution;
  if (execution.running !== undefined || !engine.active.has(execution)) return;
  if (outcome) {
    conclude(engine, step, execution, outcome, isAnswer);
    return;
  }
  const isWaiting = execution.isLined && !engine.lines.isFirst(execution, execution.lineKeys);
  // A request on linked objects fetches while it waits, so that it blocks the queue only briefly.
  if (isWaiting && !data) return;
  const failed = data && resolveScope(engine, execution, data);
  if (failed) failScope(engine, step, execution, failed, isAnswer);
  else if (!fetchMissing(engine, step, execution, isAnswer) && !isWaiting) run(engine, step, execution);
}

function failScope(engine: Engine, step: Step, execution: Execution, failed: DataFailure, isAnswer: boolean): void {
  const { failure, reason, detail } = failed;
  if (!failure || !execution.verifiesFailures) failExecution(engine, step, execution, reason, detail);
  // The chain's tip may be missing.
  else if (!fetchMissing(engine, step, execution, isAnswer)) {
    if (!execution.at) execution.snapshot = takeSnapshot(engine, execution);
    concludeFailure(engine, step, execution, failure, withoutResult(execution.objects));
  }
}

/** False when nothing is missing. After an answer it asks only if there is something new to ask for. */
export function fetchMissing(engine: Engine, step: Step, execution: Execution, isAnswer: boolean): boolean {
  const needs = needsOf(engine, execution);
  if (needs === "stale") {
    failExecution(engine, step, execution, "stale", "a newer epoch has begun");
    return true;
  }
  if (needs.objects.size + needs.at.size === 0 && !needs.isTipMissing) {
    if (execution.fetch) engine.fetching.delete(execution.fetch.name);
    execution.fetch = undefined;
    return false;
  }
  if (execution.shadow?.given) {
    failExecution(engine, step, execution, "thrown", "the run was not given every object of its scope");
    return true;
  }
  const isNew = (object: string): boolean => !execution.fetch?.asked.has(object);
  const isDue =
    execution.data && execution.fetches < PROMPT_FETCHES_MAX && [...needs.objects, ...needs.at.keys()].some(isNew);
  if (!isAnswer || isDue) fetch(engine, step, execution, needs);
  return true;
}

function run(engine: Engine, step: Step, execution: Execution): void {
  if (!execution.at) execution.snapshot = takeSnapshot(engine, execution);
  const name = `execution-${engine.names++}`;
  execution.running = name;
  engine.running.set(name, execution);
  const { body } = execution.ticket;
  if (body.operation === GENESIS_OPERATION) {
    finishGenesis(engine, step, execution);
    return;
  }
  const bytesOf = (object: string): string | null => execution.snapshot.get(object)?.bytes ?? null;
  const application = engine.applications.of(body.applicationVersion);
  if (body.operation === REPAIR_OPERATION && application?.data) {
    const reads = execution.declared.map(({ object }) => object);
    finish(engine, step, execution, { ...application.data.repair(execution.input, bytesOf), reads });
    return;
  }
  if (execution.shadow && isReadsOnlyRun(body.requestId)) {
    finish(engine, step, execution, { reply: { status: 200, body: "null" }, reads: execution.objects, writes: [] });
    return;
  }
  const provided = execution.objects.map((object) => ({ object, bytes: bytesOf(object) }));
  put(step, {
    kind: "execute",
    execution: name,
    applicationVersion: body.applicationVersion,
    operation: body.operation,
    input: execution.input,
    principal: body.principal,
    now: body.now,
    seed: body.seed,
    requestId: body.requestId,
    originalId: execution.shadow?.given?.requestId,
    provided: body.pin ? [...provided, ...pinnedResults(body)] : provided,
    disposable: execution.disposable,
    verifiesFailures: execution.verifiesFailures,
    deadlineMs: application?.deadlineMsOf(body.operation) ?? LIMITS.defaultDeadlineMs,
  });
}

/**
 * Runs the genesis request, which needs no application code and so no worker. It writes the initial value of every
 * declared object that does not exist, and replies with `GENESIS_REPLY`.
 */
export function finishGenesis(engine: Engine, step: Step, execution: Execution): void {
  const writes: { object: string; value: string }[] = [];
  for (const object of execution.objects) {
    const value = engine.applications.of(execution.ticket.body.applicationVersion)?.genesisValue(object);
    if (value !== undefined && !execution.snapshot.get(object)) writes.push({ object, value });
  }
  finish(engine, step, execution, { reply: { status: 200, body: "null" }, reads: execution.objects, writes });
}

/**
 * A handler fails on the objects that it created when the request first ran, which is nobody's fault. The members refuse any
 * change of that request, and report its outcome to the regulator (docs/internals/protocol.md §7).
 */
export function finishDuplicate(engine: Engine, step: Step, execution: Execution): void {
  finish(engine, step, execution, { reply: { status: 409, body: "null" }, reads: execution.objects, writes: [] });
}

export function finish(engine: Engine, step: Step, execution: Execution, outcome: Outcome): void {
  const { status, body } = outcome.reply;
  const reply = composeReply(status, body);
  // A refusal changes nothing, whatever the transaction wrote before it gave up.
  const kept = status >= 400 ? { ...outcome, writes: [] } : outcome;
  const flaw = findFlaw(execution, kept, reply);
  const effects = { reply, reads: [...new Set(kept.reads)], writes: kept.writes };
  if (execution.running !== undefined) engine.running.delete(execution.running);
  execution.running = undefined;
  const { failure } = outcome;
  if (flaw && kept.writes.length > 0 && hasRunBefore(execution)) finishDuplicate(engine, step, execution);
  else if (flaw?.[1] === "thrown") failExecution(engine, step, execution, "thrown", flaw[0]);
  else if (failure)
    concludeFailure(engine, step, execution, failure, status === 200 ? effects : withoutResult(effects.reads));
  else if (flaw) concludeFailure(engine, step, execution, { kind: "limit", detail: flaw[0] }, effects);
  else conclude(engine, step, execution, effects);
}

/** Sends an entry for testers to verify. Failing that, it reports to the regulator, which has shadow runs confirm it. */
function concludeFailure(engine: Engine, step: Step, execution: Execution, failure: Failure, own: Effects): void {
  const entry = failureEntry(engine, execution, failure, own);
  if (entry) conclude(engine, step, execution, entry);
  else {
    // Nobody is suspected for evidence that does not fit into an entry.
    const isBug = failure.kind === "bug" && !isViolation(failure);
    failExecution(engine, step, execution, isBug ? "thrown" : "oversize", failure.detail);
  }
}

/** Validates a finished run, adds its index writes and sends it. Called again when index objects have been fetched for it. */
export function conclude(engine: Engine, step: Step, execution: Execution, own: Effects, isAnswer = false): void {
  execution.outcome = undefined;
  const validity = execution.shadow ? "valid" : validate(engine, execution, own);
  if (validity === "stale") failExecution(engine, step, execution, "stale", "a newer epoch has begun");
  if (validity === "conflict") runAgain(engine, step, execution);
  if (validity !== "valid") return;
  const { data } = execution;
  const newId = assumeNewValues(engine, execution, own);
  const indexed = data && own.writes.length > 0 ? withIndexWrites(engine, execution, data, own) : undefined;
  if (indexed?.kind === "failed") {
    if (indexed.failure) concludeFailure(engine, step, execution, indexed.failure, { ...own, reads: indexed.reads });
    else failExecution(engine, step, execution, indexed.reason, indexed.detail);
    return;
  }
  // A run on a given state sends its own writes alone. They fail the test, and show its caller which pages to add.
  if (indexed?.kind === "incomplete" && !execution.shadow?.given) {
    execution.outcome = own;
    fetchMissing(engine, step, execution, isAnswer);
    return;
  }
  const effects = indexed?.kind === "complete" ? indexed.effects : own;
  const excess = data && excessWithIndexes(execution, effects);
  if (excess !== undefined) {
    concludeFailure(engine, step, execution, { kind: "limit", detail: excess }, { ...own, reads: effects.reads });
    return;
  }
  const sent: Sent = { kind: "sent", digest: undefined };
  if (execution.shadow) finishShadow(engine, step, execution, effects);
  else commit(engine, step, execution, effects, sent);
  if (newId !== undefined) engine.cache.newIds.add(newId);
  setHandled(engine, execution, sent);
  leave(engine, step, execution);
}

function runAgain(engine: Engine, step: Step, execution: Execution): void {
  if (++execution.conflicts > CONFLICTS_MAX) {
    failExecution(engine, step, execution, "stale", "the objects kept changing under the transaction");
    return;
  }
  // One queue holds up all requests on linked objects, so these get a second optimistic run first.
  if (!execution.data || execution.conflicts > 1) lineUp(engine, execution);
  proceed(engine, step, execution);
}

export function lineUp(engine: Engine, execution: Execution): void {
  if (execution.isLined) return;
  execution.isLined = true;
  engine.lines.join(execution, execution.lineKeys);
}

export function setHandled(engine: Engine, execution: Execution, handled: Handled): void {
  engine.handled.set(handledKey(execution), handled);
  trimOldest(engine.handled, HANDLED_MAX);
}

/** Removes a finished execution, and lets those queued behind it proceed. */
export function leave(engine: Engine, step: Step, execution: Execution): void {
  engine.active.delete(execution);
  if (execution.running !== undefined) engine.running.delete(execution.running);
  execution.running = undefined;
  if (execution.fetch) engine.fetching.delete(execution.fetch.name);
  execution.fetch = undefined;
  if (!execution.isLined) return;
  execution.isLined = false;
  for (const next of engine.lines.leave(execution, execution.lineKeys)) proceed(engine, step, next);
}

export function failExecution(
  engine: Engine,
  step: Step,
  execution: Execution,
  reason: FailureReason,
  detail: string,
  alsoInside: ExecutionFailedMessage["alsoInside"] = [],
): void {
  const { requestId, attempt } = execution.ticket.body;
  const failure: ExecutionFailedMessage = {
    kind: "executionFailed",
    requestId,
    attempt,
    ...(execution.shadow ? { run: execution.shadow.run } : {}),
    reason,
    detail: detail.slice(0, DETAIL_MAX),
    alsoInside,
  };
  setHandled(engine, execution, failure);
  put(step, send("traffic-regulator", engine.regulator, failure));
  leave(engine, step, execution);
}

export type FailureReason = ExecutionFailedMessage["reason"];
