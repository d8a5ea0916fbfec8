/** Routes each message that a replica receives to its handler. */
import type { ServerName, ToStateReplica, TicketKeyMessage } from "@redoubt/shared";
import { isOverBudget } from "./admission/budgets.ts";
import { holdKeyOf } from "./admission/held-changes.ts";
import { receiveChange, wake } from "./admission/intake.ts";
import { answerAgain, redesignate } from "./answers/answers.ts";
import type { Replica, Step } from "./context.ts";
import { receiveFence } from "./decisions/fences.ts";
import { sendChanges } from "./decisions/fetched-changes.ts";
import { receivePromise } from "./decisions/promises.ts";
import { receiveChanges, receiveStream } from "./decisions/stream.ts";
import { receivePinRead } from "./reads/pins.ts";
import { describeObject, sendRecord } from "./reads/describe.ts";
import { describeChanges } from "./reads/describe-changes.ts";
import { sendHistory } from "./reads/history.ts";
import { receiveFetch, retryFetches } from "./reads/fetches.ts";

type Handler<Kind extends ToStateReplica["kind"]> = (
  replica: Replica,
  step: Step,
  from: ServerName,
  message: Extract<ToStateReplica, { kind: Kind }>,
) => void;

const HANDLERS: { readonly [Kind in ToStateReplica["kind"]]: Handler<Kind> } = {
  change: receiveChange,
  fetch: receiveFetch,
  evidence: (replica, step, from, message) => {
    replica.evidence.keep(from, message);
    replica.rivals.signed(replica, step, from);
  },
  shadowResult: (replica, step, from, message) => replica.shadows.receive(replica, step, from, message),
  givenState: (replica, _step, _from, message) => replica.shadows.given.add(message),
  ticketKey: (replica, step, from, message) => receiveKey(replica, step, from, message),
  answerAgain: (replica, step, _from, message) => answerAgain(replica, step, message),
  readRound: (replica, step, from, { round }) => replica.derivedReads.receive(replica, step, from, round),
  pinRead: receivePinRead,
  doubtIndexes: (replica) => replica.audits.doubt(replica),
  auditIndex: (replica, step, from, message) => replica.audits.receive(replica, step, from, message),
  redesignate: (replica, step, _from, message) => redesignate(replica, step, message),
  stream: receiveStream,
  promise: receivePromise,
  fence: receiveFence,
  // Only a decision stops a change's reports, because a primary's memory is lost when it crashes.
  reported: (replica, step, from, message) => replica.reports.known(message.digests, step.now, from),
  damageNoted: (replica, _step, _from, { through }) => replica.damage.noted(through),
  fetchChanges: sendChanges,
  changes: receiveChanges,
  parents: (replica, _step, from, message) => replica.scrub.repairs.offerParents(from, message),
  takeSnapshot: (replica, step, from, { slot, forJoin, erasures = 0 }) =>
    forJoin
      ? replica.supplier.asked(replica, step, from, slot, forJoin)
      : replica.horizon.take(replica, step, from, slot, erasures),
  planErasure: (replica, step, from, message) => replica.erasures.plan(replica, step, from, message),
  erasureRoots: ({ erasures }, _step, _from, message) => erasures.takeRoots(message),
  fetchSnapshotBytes: (replica, step, from, message) => replica.files.serve(step, from, message),
  snapshotBytes: ({ horizon, joiner }, step, from, message) => {
    horizon.received(step, from, message);
    joiner.received(step, from, message);
  },
  fetchRecord: sendRecord,
  describeObject,
  describeChanges,
  readHistory: sendHistory,
};

export function receive(replica: Replica, step: Step, from: ServerName, message: ToStateReplica): void {
  if (isOverBudget(replica, step, from, message)) return;
  const handler = HANDLERS[message.kind] as Handler<ToStateReplica["kind"]> | undefined;
  handler?.(replica, step, from, message);
}

function receiveKey(replica: Replica, step: Step, from: ServerName, { regulatorEpoch, key }: TicketKeyMessage): void {
  replica.keys.add(regulatorEpoch, key);
  if (regulatorEpoch >= replica.regulator.epoch) {
    replica.regulator.server = from;
    replica.regulator.epoch = regulatorEpoch;
  }
  wake(replica, step, [holdKeyOf({ kind: "key", regulatorEpoch })]);
  retryFetches(replica, step);
}
