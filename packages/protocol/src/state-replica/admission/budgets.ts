/**
 * Rate limits for execution servers. Each authentic ticket that begins a batch or fetches has a budget, and each certificate has a token bucket for
 * messages without a known ticket. The two are separate, or a server that had served many requests could send tens of
 * thousands of junk messages.
 *
 * An honest server stays far below the limits, even when it retransmits everything after this replica was down. Excess
 * messages are dropped before any computation, so a flood hurts only its sender. Sustained excess is reported to the
 * regulator, which discards the server once t+1 replicas report it.
 */
import {
  isRequestId,
  type RequestId,
  type ServerName,
  type TicketBody,
  type ToStateReplica,
  trimOldest,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { attemptKey } from "../../attempt-key.ts";
import { TokenBucket } from "../../token-bucket.ts";
import type { Replica, Step } from "../context.ts";
import { reportRefusal } from "./refusals.ts";

/** Messages per ticket. An honest server fetches at most ten times a second and sends its change five times. */
const PER_TICKET = { capacity: 96, perSecond: 20 };

/** Per certificate, for messages without a known ticket: evidence, each ticket's first message, and forgeries. */
const PER_SENDER = { capacity: 512, perSecond: 200 };
/** An authentic ticket refunds its first message and allows one evidence message for its change. */
const BACK_PER_TICKET = 2;
const SENDER_LEVEL_MAX = 1_024;
/** What all tickets of one certificate allow together. */
const TICKETS_LEVEL_MAX = 65_536;
const NOTHING = { capacity: 0, perSecond: 0 };
/** Refunds for messages that cannot be judged yet. More than an honest server sends while a key is in flight. */
const GIVEN_BACK = { capacity: 16_384, perSecond: 4_096 };
const SENDERS_MAX = 1_024;
const TICKETS_MAX = 16_384;
/** Drops within one second before a flood is reported. Fewer may be a burst after a brief stall. */
const REPORTED_AT = 64;
const WINDOW_MS = 1_000;

interface Sender {
  readonly bucket: TokenBucket;
  /** Filled by genuine tickets, for messages under them. */
  readonly underTickets: TokenBucket;
  readonly givenBack: TokenBucket;
  /** Buckets of its newest authentic tickets, by attempt. */
  readonly tickets: Map<string, TokenBucket>;
  since: number;
  dropped: number;
  told: boolean;
}

export type BudgetDecision = "pass" | "drop" | "tell";

export class Budgets {
  readonly #senders = new Map<ServerName, Sender>();

  /** Call before processing a message. `tell`: drop it and report the flood to the regulator. */
  take(from: ServerName, body: Pick<TicketBody, "requestId" | "attempt"> | undefined, { now }: Step): BudgetDecision {
    const sender = this.#senderOf(from, now);
    const ticket = body && sender.tickets.get(attemptKey(body));
    const isWithin = ticket
      ? ticket.take(now) && (sender.underTickets.take(now) || sender.bucket.take(now))
      : sender.bucket.take(now);
    if (isWithin) return "pass";
    if (now - sender.since >= WINDOW_MS) Object.assign(sender, { since: now, dropped: 0, told: false });
    sender.dropped++;
    if (sender.told || sender.dropped < REPORTED_AT) return "drop";
    sender.told = true;
    return "tell";
  }

  /** Gives a ticket its own budget once it has proved authentic. */
  grant(from: ServerName, body: Pick<TicketBody, "requestId" | "attempt">, { now }: Step): void {
    const { tickets, bucket, underTickets } = this.#senderOf(from, now);
    const name = attemptKey(body);
    if (tickets.has(name)) return;

    tickets.set(name, new TokenBucket(PER_TICKET, now));
    trimOldest(tickets, TICKETS_MAX);
    bucket.grant(BACK_PER_TICKET, SENDER_LEVEL_MAX);
    underTickets.grant(PER_TICKET.capacity, TICKETS_LEVEL_MAX);
  }

  /** Refunds a message that could not be judged yet through no fault of its sender, up to a limit. */
  giveBack(from: ServerName, { now }: Step): void {
    const { bucket, givenBack } = this.#senderOf(from, now);
    if (givenBack.take(now)) bucket.grant(1, SENDER_LEVEL_MAX);
  }

  #senderOf(from: ServerName, now: number): Sender {
    let sender = this.#senders.get(from);
    if (!sender) {
      sender = {
        bucket: new TokenBucket(PER_SENDER, now),
        underTickets: new TokenBucket(NOTHING, now),
        givenBack: new TokenBucket(GIVEN_BACK, now),
        tickets: new Map(),
        since: now,
        dropped: 0,
        told: false,
      };
      this.#senders.set(from, sender);
      trimOldest(this.#senders, SENDERS_MAX);
    }
    return sender;
  }
}

/** True for a message of an execution server that is to be dropped unread. */
export function isOverBudget(replica: Replica, step: Step, from: ServerName, message: ToStateReplica): boolean {
  switch (message.kind) {
    case "change":
      return isBeyond(replica, step, from, message.batch[0].ticket.body);
    case "shadowResult":
      return isBeyond(replica, step, from, message.record.ticket.body);
    case "fetch":
      return isBeyond(replica, step, from, message.ticket.body);
    case "evidence":
      return isBeyond(replica, step, from, undefined);
    default:
      return false;
  }
}

function isBeyond(replica: Replica, step: Step, from: ServerName, body: TicketBody | undefined): boolean {
  const decision = replica.budgets.take(from, body, step);
  if (decision === "tell") {
    const isNamed = body !== undefined && isRequestId(body.requestId) && Number.isSafeInteger(body.attempt);
    const [requestId, attempt] = isNamed ? [body.requestId, body.attempt] : [ZERO_DIGEST as string as RequestId, 0];
    const detail = `more than ${REPORTED_AT} messages beyond its budget within a second`;
    reportRefusal(replica, step, from, { requestId, attempt, reason: "flood", detail, act: "flood" });
  }
  return decision !== "pass";
}
