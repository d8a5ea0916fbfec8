/**
 * Outbox of alerts. Queueing is idempotent by key. A claim is exclusive across processes and expires, so a crash during
 * sending loses nothing: delivery is at least once. The messages of one incident to one subscription are claimed one at
 * a time and in order.
 */
import { type AlertDelivery, type AlertSubscription, Prisma, type PrismaClient } from "../generated/manager/client.ts";
import { storableJson, storableText } from "./storable.ts";

export interface NewDelivery {
  readonly id: string;
  readonly subscriptionId: string;
  readonly purpose: "verification" | "test" | "event";
  readonly eventNumber: number | null;
  /** The incident that the message is about. */
  readonly incidentId?: string;
  /** A delivery with a key that was queued before is not queued again. */
  readonly dedupeKey: string;
  readonly subject: string;
  /** Plain data: what to send. */
  readonly message: unknown;
  readonly notBefore: Date;
  readonly createdAt: Date;
}

export type ClaimedDelivery = AlertDelivery & { readonly subscription: AlertSubscription };

/** A message about an incident, without its text. */
export type IncidentDelivery = Pick<
  AlertDelivery,
  "id" | "subscriptionId" | "state" | "lastReply" | "createdAt" | "nextAttemptAt" | "sentAt"
> & {
  readonly incidentId: bigint;
  readonly incident: unknown;
  readonly basis: unknown;
  /** 0 for a message that is no repeat. */
  readonly repeat: number;
};

/** Begins the last reply of a message whose attempts ended because it was no longer wanted. */
export const NOT_RETRIED = "not retried: ";

export type DeliveryOutcome =
  | { readonly kind: "sent"; readonly reply: string }
  | {
      readonly kind: "retry";
      readonly reply: string;
      readonly nextAttemptAt: Date;
      /** It does not count as an attempt. */
      readonly isThrottled?: true;
      /** The receiver was not asked, so nothing is logged. */
      readonly isDeferred?: true;
    }
  | { readonly kind: "failed"; readonly reply: string };

/** The table row of a queued delivery. */
export const deliveryRow = ({ notBefore, eventNumber, incidentId, ...delivery }: NewDelivery) => ({
  ...delivery,
  subject: storableText(delivery.subject),
  message: storableJson(delivery.message),
  eventNumber: eventNumber === null ? null : BigInt(eventNumber),
  incidentId: incidentId === undefined ? null : BigInt(incidentId),
  state: "queued",
  nextAttemptAt: notBefore,
});

/** Orders the messages of one incident independently of the clock. */
const stage = Prisma.sql`CASE "message"->'incident'->>'stage' WHEN 'opened' THEN 0 WHEN 'over' THEN 2 ELSE 1 END`;

/**
 * The first unfinished message of each incident and subscription, and when it is due. A deferred escalation is due as
 * soon as its incident is resolved, so that it does not block the resolution message.
 */
const heads = Prisma.sql`
  SELECT DISTINCT ON ("subscriptionId", thread) "id", "state", "attempts",
         coalesce("message"->'incident'->>'severity', "message"->'event'->>'severity', '') = 'critical' AND stage < 2 AS critical,
         CASE WHEN "state" = 'sending' THEN "claimedUntil"
              WHEN "attempts" = 0 AND "lastReply" IS NULL AND max(stage) OVER (PARTITION BY "subscriptionId", thread) = 2 THEN "createdAt"
              ELSE "nextAttemptAt" END AS due
    FROM (SELECT *, ${stage} AS stage, coalesce("incidentId"::text, "message"->'event'->>'incidentId', "id") AS thread
            FROM "AlertDelivery" WHERE "state" IN ('queued', 'sending')) AS pending
   ORDER BY "subscriptionId", thread, "state" = 'sending' DESC, stage, "createdAt", "eventNumber"`;

/** Throttled attempts are not limited in number. The first and the latest are kept. */
const LOGGED_MAX = 100;

const ofOpenIncident = Prisma.sql`"incidentId" IN (SELECT "id" FROM "IncidentGroup" WHERE "closedAt" IS NULL)`;

/** For a subscription that is named `other` in the query. */
const hasAddress = ({ channel, address }: Pick<AlertSubscription, "channel" | "address">) => Prisma.sql`
  other."channel" = ${channel}
  AND (other."address" = ${address} OR other."channel" = 'email' AND lower(other."address") = lower(${address}))`;

export class OutboxRepository {
  readonly #client: PrismaClient;

  constructor(client: PrismaClient) {
    this.#client = client;
  }

  /** Returns how many were queued; the others were there already. */
  async enqueue(deliveries: readonly NewDelivery[]): Promise<number> {
    const { count } = await this.#client.alertDelivery.createMany({
      data: deliveries.map(deliveryRow),
      skipDuplicates: true,
    });
    return count;
  }

  /** Claims due deliveries, critical ones first and then the oldest, exclusively for `by` until `until`. */
  async claim(by: string, limit: number, now: Date, until: Date): Promise<ClaimedDelivery[]> {
    const claimed = await this.#client.$queryRaw<{ id: string }[]>`
      UPDATE "AlertDelivery" SET "state" = 'sending', "attempts" = "attempts" + 1, "claimedBy" = ${by},
             "claimedUntil" = to_timestamp(${until.getTime()} / 1000.0)
       WHERE "id" IN (
         SELECT delivery."id" FROM "AlertDelivery" AS delivery JOIN (${heads}) AS head USING ("id", "state", "attempts")
          WHERE head.due <= to_timestamp(${now.getTime()} / 1000.0)
          ORDER BY head.critical DESC, head.due, delivery."id" LIMIT ${limit} FOR UPDATE OF delivery SKIP LOCKED)
      RETURNING "id"`;
    return this.#client.alertDelivery.findMany({
      where: { id: { in: claimed.map(({ id }) => id) } },
      include: { subscription: true },
      orderBy: [{ nextAttemptAt: "asc" }, { id: "asc" }],
    });
  }

  /** Extends the claim of `by`, because a mail server may be slow. */
  async keep(by: string, ids: readonly string[], until: Date): Promise<void> {
    const where = { id: { in: [...ids] }, state: "sending", claimedBy: by };
    await this.#client.alertDelivery.updateMany({ where, data: { claimedUntil: until } });
  }

  /** Completes an attempt. Returns false, changing nothing, if the claim of `by` expired and another sender has it. */
  async complete(id: string, by: string, outcome: DeliveryOutcome, at: Date): Promise<boolean> {
    const state = { sent: "sent", retry: "queued", failed: "failed" }[outcome.kind];
    const reply = storableText(outcome.reply);
    const { isThrottled = false, isDeferred = false } = outcome.kind === "retry" ? outcome : {};
    const line = JSON.stringify(isDeferred ? [] : [storableJson({ at, ok: outcome.kind === "sent", reply })]);
    const next = outcome.kind === "retry" ? outcome.nextAttemptAt.getTime() : null;
    const sent = outcome.kind === "sent" ? at.getTime() : null;
    const count = await this.#client.$executeRaw`
      UPDATE "AlertDelivery" SET "state" = ${state}, "lastReply" = ${reply}, "claimedBy" = NULL, "claimedUntil" = NULL,
             "attempts" = greatest(0, "attempts" - ${Number(isThrottled)}::int),
             "attemptLog" = CASE WHEN jsonb_array_length("attemptLog") < ${LOGGED_MAX}::int THEN "attemptLog"
                                 ELSE "attemptLog" - 1 END || ${line}::jsonb,
             "nextAttemptAt" = coalesce(to_timestamp(${next}::double precision / 1000.0), "nextAttemptAt"),
             "sentAt" = to_timestamp(${sent}::double precision / 1000.0)
       WHERE "id" = ${id} AND "state" = 'sending' AND "claimedBy" = ${by}`;
    return count === 1;
  }

  /** Reclaims a delivery marked as sent on this channel, for `by` to complete again. Null when there is none. */
  async reclaim(id: string, channel: string, by: string, until: Date): Promise<ClaimedDelivery | null> {
    const { count } = await this.#client.alertDelivery.updateMany({
      where: { id, state: "sent", subscription: { channel } },
      data: { state: "sending", claimedBy: by, claimedUntil: until },
    });
    return count === 0
      ? null
      : this.#client.alertDelivery.findUnique({ where: { id }, include: { subscription: true } });
  }

  /** Ends the back-off of the deliveries to one subscription, or to all of one channel. */
  async retryNow(subscription: { id: string } | { channel: string }, now: Date): Promise<void> {
    const where = { subscription, state: "queued", attempts: { gt: 0 }, nextAttemptAt: { gt: now } };
    await this.#client.alertDelivery.updateMany({ where, data: { nextAttemptAt: now } });
  }

  /** Queues the failed messages of open incidents again, each at most once: its content may be what the receiver rejects. */
  async requeueFailed(subscriptionId: string): Promise<void> {
    await this.#client.$executeRaw`
      UPDATE "AlertDelivery" SET "state" = 'queued', "message" = "message" || '{"resent": true}'::jsonb
       WHERE "subscriptionId" = ${subscriptionId} AND "state" = 'failed' AND "message"->'resent' IS NULL AND ${ofOpenIncident}`;
  }

  /** Applies a new escalation delay to the alerts that have not been attempted yet. */
  async reschedule(subscriptionId: string, afterMinutes: number): Promise<void> {
    await this.#client.$executeRaw`
      UPDATE "AlertDelivery" SET "nextAttemptAt" = "createdAt" + ${afterMinutes}::int * interval '1 minute'
       WHERE "subscriptionId" = ${subscriptionId} AND "state" = 'queued' AND "lastReply" IS NULL AND ${ofOpenIncident}`;
  }

  /** The messages of one incident to one subscription, in their order. */
  history(subscriptionId: string, incidentId: bigint): Promise<AlertDelivery[]> {
    return this.#client.$queryRaw<AlertDelivery[]>`
      SELECT * FROM "AlertDelivery" WHERE "subscriptionId" = ${subscriptionId} AND "incidentId" = ${incidentId}
       ORDER BY ${stage}, "createdAt", "eventNumber"`;
  }

  /** The messages about an incident to all subscribers, oldest first. */
  aboutIncident(incidentId: bigint, limit: number): Promise<ClaimedDelivery[]> {
    return this.#client.alertDelivery.findMany({
      where: { incidentId },
      include: { subscription: true },
      orderBy: [{ createdAt: "asc" }, { id: "asc" }],
      take: limit,
    });
  }

  /** The messages about these incidents, or those to one address, in their order. Removed subscriptions are left out. */
  aboutIncidents(
    ids: readonly bigint[],
    to?: Pick<AlertSubscription, "channel" | "address">,
  ): Promise<IncidentDelivery[]> {
    return this.#client.$queryRaw<IncidentDelivery[]>`
      SELECT delivery."id", "subscriptionId", "incidentId", "state", "lastReply", delivery."createdAt", "nextAttemptAt", "sentAt",
             ("message"->'incident') - 'causes' AS "incident", "message"->'basis' AS "basis",
             coalesce(("message"->>'repeat')::int, 0) AS "repeat"
        FROM "AlertDelivery" AS delivery JOIN "AlertSubscription" AS other ON other."id" = "subscriptionId"
       WHERE "incidentId" = ANY(${ids.map(String)}::bigint[]) AND "removedAt" IS NULL AND ${to ? hasAddress(to) : Prisma.sql`true`}
       ORDER BY ${stage}, delivery."createdAt", "repeat"`;
  }

  /** Brings messages forward that have not been attempted. */
  async hasten(ids: readonly string[], at: Date): Promise<void> {
    const where = { id: { in: [...ids] }, state: "queued", lastReply: null, nextAttemptAt: { gt: at } };
    await this.#client.alertDelivery.updateMany({ where, data: { nextAttemptAt: at } });
  }

  /** Replaces the content of a delivery claimed by `by`. */
  async rewrite(id: string, by: string, message: { readonly subject: string }): Promise<void> {
    const data = { subject: storableText(message.subject), message: storableJson(message) };
    await this.#client.alertDelivery.updateMany({ where: { id, claimedBy: by }, data });
  }

  /**
   * Whether the same message was sent through another subscription of this address. Keys of alerts begin with their subscription's ID.
   * @param copyReply marks the deliveries that count as sent only for this reason
   */
  async wasSentToAddress({ subscription, dedupeKey }: ClaimedDelivery, copyReply: string): Promise<boolean> {
    const { id } = subscription;
    const rows = await this.#client.$queryRaw<unknown[]>`
      SELECT 1 FROM "AlertSubscription" AS other
        JOIN "AlertDelivery" AS copy ON copy."dedupeKey" = other."id" || ${dedupeKey.slice(id.length)}
       WHERE other."id" <> ${id} AND ${hasAddress(subscription)} AND copy."state" = 'sent' AND copy."lastReply" <> ${copyReply}
       LIMIT 1`;
    return rows.length > 0;
  }

  /** The last finished message of each open incident; none for an incident of which a message is being sent. */
  ofOpenIncidents(subscriptionId: string): Promise<AlertDelivery[]> {
    return this.#client.$queryRaw<AlertDelivery[]>`
      SELECT * FROM (
        SELECT DISTINCT ON ("incidentId") * FROM "AlertDelivery"
         WHERE "subscriptionId" = ${subscriptionId} AND "state" <> 'queued' AND ${ofOpenIncident}
         ORDER BY "incidentId", ${stage} DESC, "createdAt" DESC, "eventNumber" DESC) AS latest
       WHERE "state" <> 'sending'`;
  }

  /** Returns a delivery claimed by `by` to the queue without counting an attempt. */
  async postpone(id: string, by: string, nextAttemptAt: Date): Promise<void> {
    await this.#client.alertDelivery.updateMany({
      where: { id, state: "sending", claimedBy: by },
      data: { state: "queued", attempts: { decrement: 1 }, claimedBy: null, claimedUntil: null, nextAttemptAt },
    });
  }

  /** Deletes a delivery claimed by `by` that is no longer needed. */
  async drop(id: string, by: string): Promise<void> {
    await this.#client.alertDelivery.deleteMany({ where: { id, claimedBy: by } });
  }

  /** When the next delivery is due or a claim expires; null when nothing is queued. */
  async nextDue(): Promise<Date | null> {
    const [row] = await this.#client.$queryRaw<{ due: Date | null }[]>`
      SELECT min(due) AS due FROM (${heads}) AS head`;
    return row?.due ?? null;
  }

  /** Newest first; of one owner's subscriptions, or of everybody's when `owner` is null. */
  async list({
    owner,
    limit,
    after,
  }: {
    owner: string | null;
    limit: number;
    after?: string | undefined;
  }): Promise<ClaimedDelivery[]> {
    return this.#client.alertDelivery.findMany({
      ...(owner === null ? {} : { where: { subscription: { owner } } }),
      ...(after === undefined ? {} : { cursor: { id: after }, skip: 1 }),
      include: { subscription: true },
      orderBy: [{ createdAt: "desc" }, { id: "asc" }],
      take: limit,
    });
  }
}
