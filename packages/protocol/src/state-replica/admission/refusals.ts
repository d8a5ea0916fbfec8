/**
 * Notifies an execution server that its change was refused, and reports the reason and the digests to the regulator.
 * Reports are rate-limited per sender, so that a compromised server cannot flood the regulator through this replica.
 * Some reports of every kind always get through, so that harmless refusals cannot hide incriminating ones.
 */
import {
  type Batch,
  type Digest,
  FORGED_TICKETS_ALARM,
  isRequestId,
  type MisbehaviourAct,
  type ServerName,
  type TicketBody,
  trimOldest,
} from "@redoubt/shared";
import { put, send } from "../../core.ts";
import type { Replica, Step } from "../context.ts";
import type { ChangeEntry } from "../storage/stored-batch.ts";
import type { Refusal } from "./examination.ts";

const REPORTS_PER_SECOND_MAX = 64;
/** Reports of each kind that always get through. Kinds are a small fixed set of reasons and acts. */
const REPORTS_OF_KIND_MIN = 4;
const SENDERS_MAX = 1_024;
const DETAIL_MAX = 500;

interface Window {
  readonly since: number;
  count: number;
  readonly ofKind: Map<string, number>;
}

export class RefusalReports {
  readonly #windows = new Map<ServerName, Window>();
  readonly #forged = new Map<ServerName, number>();

  mayReport(from: ServerName, kind: string, now: number): boolean {
    let window = this.#windows.get(from);
    if (!window || now - window.since >= 1_000) {
      window = { since: now, count: 0, ofKind: new Map() };
      this.#windows.set(from, window);
      trimOldest(this.#windows, SENDERS_MAX);
    }
    const ofKind = (window.ofKind.get(kind) ?? 0) + 1;
    window.ofKind.set(kind, ofKind);
    window.count++;
    return window.count <= REPORTS_PER_SECOND_MAX || ofKind <= REPORTS_OF_KIND_MIN;
  }

  /** Counts a message without a genuine ticket; true when the alarm is due (drill A21). */
  countForged(from: ServerName): boolean {
    const count = (this.#forged.get(from) ?? 0) + 1;
    this.#forged.set(from, count % FORGED_TICKETS_ALARM);
    trimOldest(this.#forged, SENDERS_MAX);
    return count === FORGED_TICKETS_ALARM;
  }
}

export interface RefusedDigests {
  readonly ticketDigest?: Digest;
  readonly changeDigest?: Digest;
}

/**
 * A single ticket that is invalid for this member is no evidence against its sender (docs/internals/protocol.md §3) and is not
 * reported. Many are.
 */
export function sendRefusal(
  replica: Replica,
  step: Step,
  from: ServerName,
  body: TicketBody,
  refusal: Pick<Refusal, "reason" | "detail" | "act">,
  digests: () => RefusedDigests = () => ({}),
): void {
  const { requestId, attempt } = body;
  if (!isRequestId(requestId) || !Number.isSafeInteger(attempt) || attempt < 0) return;
  const { reason, detail, act } = refusal;
  put(step, send("execution-server", from, { kind: "refused", requestId, attempt, reason }));
  if (reason === "ticket" && !(act === "forged-ticket" && replica.refusals.countForged(from))) return;
  reportRefusal(replica, step, from, {
    requestId,
    attempt,
    reason,
    detail,
    digests,
    ...(act ? { act } : {}),
  });
}

/**
 * A held message that expires counts as forged if neither the regulator nor the masters announced its regulator epoch.
 * If the epoch exists, or existed before this process started, only the key is missing.
 */
export function countUnknownKeys(replica: Replica, step: Step, expired: readonly Expired[]): void {
  for (const { from, batch, examined } of expired) {
    const { requestId, attempt, regulatorEpoch } = batch[0].ticket.body;
    // An application version that is not loaded here yet is no evidence against the server that runs it.
    const isUnheardOf = regulatorEpoch > replica.regulator.epoch && !replica.keys.has(regulatorEpoch);
    if (examined !== undefined || !isUnheardOf || !replica.refusals.countForged(from)) continue;
    const detail = `no ticket key was received for regulator epoch ${regulatorEpoch}`;
    reportRefusal(replica, step, from, { requestId, attempt, reason: "unknown-key", detail, act: "forged-ticket" });
  }
}

interface Expired {
  readonly from: ServerName;
  readonly batch: Batch;
  readonly examined: unknown;
}

interface Report {
  readonly requestId: TicketBody["requestId"];
  readonly attempt: number;
  readonly reason: string;
  readonly detail: string;
  readonly act?: MisbehaviourAct;
  /** Computed only if the report is sent, so that a flood cannot consume CPU. */
  readonly digests?: () => RefusedDigests;
}

export function reportRefusal(replica: Replica, step: Step, from: ServerName, report: Report): void {
  const { digests, reason, act = "" } = report;
  if (!replica.refusals.mayReport(from, `${reason} ${act}`, step.now)) return;
  const { requestId, attempt } = report;
  const what = { requestId, attempt, reason, detail: report.detail.slice(0, DETAIL_MAX), ...digests?.() };
  const message = { kind: "refusalReport", executionServer: from, ...what, ...(act ? { act } : {}) } as const;
  put(step, send("traffic-regulator", replica.regulator.server, message));
}

/**
 * The regulator admitted a request again that is verified here, so the sender did nothing wrong. The report is not rate limited:
 * it takes a genuine ticket, and the regulator needs it to answer the client.
 */
export function refuseRepeat(
  replica: Replica,
  step: Step,
  from: ServerName,
  { requestId, attempt }: TicketBody,
  { record, batch, manifest }: ChangeEntry,
): void {
  const reason = "obsolete-request";
  const { attempt: earlierAttempt, now: admittedAt } = record.ticket.body;
  const report = {
    kind: "refusalReport",
    executionServer: from,
    requestId,
    attempt,
    reason,
    detail: "the request was verified before",
    earlier: { attempt: earlierAttempt, changeDigest: batch.digest, replyDigest: manifest.replyDigest, admittedAt },
  } as const;
  put(step, send("traffic-regulator", replica.regulator.server, report));
  put(step, send("execution-server", from, { kind: "refused", requestId, attempt, reason }));
}
