/**
 * Accepts dispatches and shadow runs. An honest server makes at most one change per ticket, since two would prove it
 * faulty (docs/internals/protocol.md §6). A duplicate dispatch therefore only resends the result of the first.
 */
import {
  type DispatchMessage,
  type DispatchOrder,
  epochOf,
  type ExecutionFailedMessage,
  ok,
  type Result,
  type ServerName,
  type ShadowRunMessage,
  type StoredVersion,
  type VersionReference,
  ZERO_DIGEST,
} from "@redoubt/shared";
import type { DeclaredAccess } from "../application-port.ts";
import { put, send } from "../core.ts";
import { digestInput } from "../digests.ts";
import { sendShadowResult } from "./commit.ts";
import { type Engine, type Execution, handledKey, type Step } from "./engine.ts";
import { failExecution, type FailureReason, lineUp, proceed, setHandled } from "./scheduler.ts";

const ACTIVE_MAX = 8_192;
/** A query's objects are not known in advance, so all requests on linked objects share one queue. */
const LINKED_LINE = "$linked";
/**
 * Tolerated clock skew. Tickets carry the regulator's time. On a host whose clock is ahead, every ticket would look
 * expired, and the regulator would take one honest server after another for faulty.
 */
const CLOCKS_APART_MS = 3 * 3_600_000;

/** Refuses a message from a deposed regulator and notifies it, since it may not know yet. */
function isOfFormer(engine: Engine, step: Step, from: ServerName, order: DispatchOrder | ShadowRunMessage): boolean {
  const { requestId, attempt, regulatorEpoch } = order.ticket.body;
  if (regulatorEpoch >= engine.regulatorEpoch) {
    engine.regulator = from;
    engine.regulatorEpoch = regulatorEpoch;
    return false;
  }
  const failure: ExecutionFailedMessage = {
    kind: "executionFailed",
    requestId,
    attempt,
    ...("run" in order ? { run: order.run } : {}),
    reason: "stale",
    detail: "the ticket was issued by a former primary regulator",
    alsoInside: [],
  };
  put(step, send("traffic-regulator", from, failure));
  return true;
}

export function receiveDispatch(engine: Engine, step: Step, from: ServerName, { orders }: DispatchMessage): void {
  for (const order of orders) {
    if (isOfFormer(engine, step, from, order)) continue;
    const { ticket, input, disposable, verifiesFailures = false, keepsBugsOpen = false, keepsViolationsOpen } = order;
    const known = engine.handled.get(handledKey({ ticket, shadow: undefined }));
    const mode = { verifiesFailures, keepsBugsOpen, keepsViolationsOpen };
    if (!known) take(engine, step, { ticket, input, disposable, ...mode, shadow: undefined });
    else if (known.kind === "sent" && known.digest) engine.outgoing.sendAgain(step, known.digest);
    else if (known.kind === "executionFailed") put(step, send("traffic-regulator", from, known));
  }
}

export function receiveShadowRun(engine: Engine, step: Step, from: ServerName, message: ShadowRunMessage): void {
  if (isOfFormer(engine, step, from, message)) return;
  const { run, ticket, input, reads, given, verifiesFailures = false } = message;
  const shadow = { run, given };
  const known = engine.handled.get(handledKey({ ticket, shadow }));
  const result = engine.shadowResults.get(run);
  if (result) sendShadowResult(step, run, result);
  else if (known?.kind === "executionFailed") put(step, send("traffic-regulator", from, known));
  else if (!known) {
    const disposable = !given?.mayShareWorker;
    take(engine, step, { ticket, input, disposable, verifiesFailures, keepsBugsOpen: true, shadow }, reads);
  }
}

type Order = Pick<
  Execution,
  "ticket" | "input" | "disposable" | "verifiesFailures" | "keepsBugsOpen" | "keepsViolationsOpen" | "shadow"
>;

function take(engine: Engine, step: Step, order: Order, shadowReads?: readonly VersionReference[]): void {
  const { body } = order.ticket;
  const start = body.pin?.reads ?? shadowReads;
  const application = engine.applications.of(body.applicationVersion);
  const access: Result<readonly DeclaredAccess[], string> = application
    ? application.evaluateAccess(body.operation, order.input, body)
    : ok([]);
  const declared = access.ok ? access.value.filter(({ prefix }) => !prefix) : [];
  const objects = declared.map((entry) => entry.object);
  const data = access.ok && access.value.length > declared.length ? application?.data : undefined;
  const execution: Execution = {
    ticket: order.ticket,
    input: order.input,
    disposable: order.disposable,
    verifiesFailures: order.verifiesFailures,
    keepsBugsOpen: order.keepsBugsOpen,
    keepsViolationsOpen: order.keepsViolationsOpen,
    shadow: order.shadow,
    at: start && new Map(start.filter(({ number }) => number > 0).map((read) => [read.object, read])),
    data,
    declared,
    objects,
    lineKeys: body.pin ? [] : data ? [...objects, LINKED_LINE] : objects,
    isShared: data !== undefined && body.readOnly,
    outcome: undefined,
    running: undefined,
    snapshot: order.shadow?.given
      ? givenVersions(order.shadow.given)
      : new Map(data && start?.filter(({ number }) => number === 0).map(({ object }) => [object, null])),
    conflicts: 0,
    isLined: false,
    fetch: undefined,
    fetches: 0,
    arrivedAt: step.now,
  };
  const hopeless = findBlocker(engine, step, order, access.ok ? undefined : access.error);
  setHandled(engine, execution, { kind: "active" });
  engine.active.add(execution);
  if (hopeless) {
    failExecution(engine, step, execution, hopeless.reason, hopeless.detail);
    return;
  }
  if (!order.shadow && execution.lineKeys.some((object) => engine.lines.isLined(object))) lineUp(engine, execution);
  proceed(engine, step, execution);
}

/** The values of a given state were never stored, so their versions are made up. */
function givenVersions({
  state,
  requestId,
}: NonNullable<ShadowRunMessage["given"]>): Map<string, StoredVersion | null> {
  const parent = { number: 0, epoch: 0, c1: ZERO_DIGEST };
  return new Map(
    state.map(({ object, bytes }) => [
      object,
      bytes === null ? null : { ...parent, object, number: 1, parent, requestId, bytes },
    ]),
  );
}

/** Why a dispatch or shadow run cannot be accepted; undefined if it can. Enters the epoch that its ticket names. */
function findBlocker(
  engine: Engine,
  step: Step,
  { ticket, input, shadow }: Order,
  accessError: string | undefined,
): { readonly reason: FailureReason; readonly detail: string } | undefined {
  const { body } = ticket;
  if (engine.active.size >= ACTIVE_MAX) return { reason: "refused", detail: "too many executions" };
  if (body.executionServer !== engine.configuration.self)
    return { reason: "refused", detail: `the ticket is for ${body.executionServer}` };
  if (step.wall > body.expiresAt + CLOCKS_APART_MS) return { reason: "stale", detail: "the ticket has expired" };
  if (digestInput(engine.dependencies.hasher, input) !== body.inputDigest)
    return { reason: "refused", detail: "the input does not match the ticket" };
  if (!engine.applications.of(body.applicationVersion))
    return { reason: "refused", detail: "this application version is not loaded" };
  if (accessError !== undefined) return { reason: "thrown", detail: accessError };
  if (shadow) return undefined;
  const epoch = epochOf(body);
  if (epoch < engine.cache.epoch) return { reason: "stale", detail: "the ticket names an old epoch" };
  if (epoch > engine.cache.epoch) {
    // The settlement has aborted everything of the old epoch that members did not have.
    engine.open.reads = undefined;
    engine.open.writes = undefined;
    engine.outgoing.clear();
    engine.cache.enter(epoch);
  }
  return undefined;
}
