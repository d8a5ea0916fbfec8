/**
 * The stateless checks of a batch, run once per copy received (docs/internals/protocol.md §3). Each ticket must be authentic for
 * this replica, the sender must be the server that it names, the input must match it, and every object must be within
 * the operation's access templates, which the replica evaluates itself. `admission.ts` has the checks that depend on
 * stored state.
 */
import {
  type Batch,
  type ChangeRecord,
  type Digest,
  type Epoch,
  epochOf,
  type MisbehaviourAct,
  REPAIR_OPERATION,
  REPAIR_PRINCIPAL,
  type ServerName,
  type Ticket,
} from "@redoubt/shared";
import { type ApplicationPort, GENESIS_OPERATION } from "../../application-port.ts";
import type { Applications } from "../../applications.ts";
import type { Hasher } from "../../core.ts";
import { DeclaredScope } from "../../declared-scope.ts";
import { type DigestedSummary, digestTicket, summarize } from "../../digests.ts";
import { findBatchFlaw, findTicketFlaw, hasRightInput } from "../../well-formed.ts";

/** Stable reasons of `refused` and `refusalReport` (see RefusedMessage). */
export type RefusalReason =
  | "obsolete-request"
  | "ticket"
  | "sender"
  | "stale-epoch"
  | "lease"
  | "scope"
  | "order"
  | "not-newest"
  | "fenced"
  | "overloaded"
  | "malformed";

export interface Refusal {
  readonly kind: "refuse";
  readonly reason: RefusalReason;
  readonly detail: string;
  /** The sender's misbehaviour, if no race explains it. Sent to the regulator as evidence. */
  readonly act?: MisbehaviourAct;
  /** The entry for which the whole batch is refused; the first if absent. */
  readonly index?: number;
}

export const refuse = (reason: RefusalReason, detail: string, act?: MisbehaviourAct): Refusal => ({
  kind: "refuse",
  reason,
  detail,
  ...(act ? { act } : {}),
});

/** A batch that passed the examination. */
export interface ExaminedBatch {
  readonly kind: "examined";
  readonly from: ServerName;
  readonly batch: Batch;
  readonly summary: DigestedSummary;
}

/** The key of that regulator epoch is not known (yet). */
export interface KeyMissing {
  readonly kind: "keyMissing";
  readonly regulatorEpoch: Epoch;
}

/** The application version that admitted the request is not loaded (yet), so its scope cannot be checked. */
export interface VersionMissing {
  readonly kind: "versionMissing";
  readonly version: string;
}

export interface Examiner {
  readonly hasher: Hasher;
  readonly applications: Applications;
  readonly self: ServerName;
  /** This member's key of a regulator epoch, hexadecimal. */
  keyOf(regulatorEpoch: Epoch): string | undefined;
}

/** Ticket and sender only: also for `fetch` and `shadowResult`. */
export function examineTicket(
  examiner: Examiner,
  from: ServerName,
  ticket: Ticket,
): Refusal | KeyMissing | { readonly kind: "examined"; readonly ticketDigest: Digest } {
  const flaw = findTicketFlaw(ticket);
  if (flaw) return refuse("malformed", flaw, "malformed");
  return examineEntry(examiner, from, ticket);
}

function examineEntry(examiner: Examiner, from: ServerName, ticket: Ticket): ReturnType<typeof examineTicket> {
  const { body } = ticket;
  if (ticket.mastersEntry !== undefined) return refuse("malformed", "a ticket in an old format", "malformed");
  if (body.executionServer !== from)
    return refuse("sender", `the ticket is for ${body.executionServer}`, "foreign-ticket");
  const key = examiner.keyOf(body.regulatorEpoch);
  if (key === undefined) return { kind: "keyMissing", regulatorEpoch: body.regulatorEpoch };
  const entry = Object.hasOwn(ticket.entries, examiner.self) ? ticket.entries[examiner.self] : undefined;
  const ticketDigest = digestTicket(examiner.hasher, body);
  return entry === examiner.hasher.hmac(key, ticketDigest)
    ? { kind: "examined", ticketDigest }
    : refuse("ticket", "the ticket's entry for this replica is invalid", "forged-ticket");
}

export function examineBatch(
  examiner: Examiner,
  from: ServerName,
  batch: Batch,
): Refusal | KeyMissing | VersionMissing | ExaminedBatch {
  const flaw = findBatchFlaw(batch);
  if (flaw) return { ...refuse("malformed", flaw.detail, "malformed"), index: flaw.index };
  for (const [index, record] of batch.entries()) {
    const objection = examineRecord(examiner, from, record);
    if (objection) return objection.kind === "refuse" ? { ...objection, index } : objection;
  }
  return { kind: "examined", from, batch, summary: summarize(examiner.hasher, batch) };
}

function examineRecord(
  examiner: Examiner,
  from: ServerName,
  record: ChangeRecord,
): Refusal | KeyMissing | VersionMissing | undefined {
  const ticket = examineEntry(examiner, from, record.ticket);
  if (ticket.kind !== "examined") return ticket;
  if (!hasRightInput(examiner.hasher, record))
    return refuse("malformed", "the input does not match the ticket", "malformed");
  const version = record.ticket.body.applicationVersion;
  const application = examiner.applications.of(version);
  return application
    ? findOutsideScope(application, examiner.applications, record)
    : { kind: "versionMissing", version };
}

const readOutside = (detail: string): Refusal => refuse("scope", detail, "read-outside-scope");
const writtenOutside = (detail: string): Refusal => refuse("scope", detail, "write-outside-scope");

/**
 * What the record touches outside its operation's access templates, or undefined. The regulator issues a ticket only if
 * all objects of those templates are in the domain of its epoch. Only testers see whether an object that a handler creates was
 * absent, because a deleted one has versions too.
 */
function findOutsideScope(
  application: ApplicationPort,
  applications: Applications,
  record: ChangeRecord,
): Refusal | undefined {
  const { body } = record.ticket;
  if (body.operation === REPAIR_OPERATION && body.principal !== REPAIR_PRINCIPAL)
    return writtenOutside("no administrator has authorised this repair");
  const access = application.evaluateAccess(body.operation, record.input, body);
  if (!access.ok) return refuse("scope", access.error, "malformed");
  const scope = new DeclaredScope(access.value);
  for (const { object } of record.reads) {
    if (scope.modeOf(object) === undefined) return readOutside(`read of ${object}`);
    if (applications.clusterOf(object) === undefined) return readOutside(`${object} is in no object cluster`);
  }
  for (const { object, epoch, parent } of record.writes) {
    const mode = scope.modeOf(object);
    if (mode === undefined || mode === "read") return writtenOutside(`write of ${object}`);
    if (body.operation === GENESIS_OPERATION && parent.number !== 0)
      return writtenOutside(`${object} may be created, not replaced`);
    if (applications.clusterOf(object) === undefined) return writtenOutside(`${object} is in no object cluster`);
    if (epoch !== epochOf(body)) return writtenOutside(`${object} is written in an epoch other than the ticket's`);
  }
  return undefined;
}
