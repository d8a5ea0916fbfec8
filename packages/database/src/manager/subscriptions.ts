/** Alert subscriptions. An address receives only its confirmation code until it has been confirmed with that code. */
import type { FeedEventKind, FeedSeverity } from "@redoubt/shared";
import type { AlertSubscription } from "../generated/manager/client.ts";
import { deliveryRow, type NewDelivery, NOT_RETRIED } from "./outbox.ts";
import { Repository } from "./repository.ts";
import { storableText } from "./storable.ts";

/** The number of wrong attempts after which the code is revoked and a new one must be sent. */
const verificationFailuresMax = 5;

export interface NewSubscription {
  readonly id: string;
  readonly owner: string;
  readonly channel: string;
  readonly address: string;
  /** Empty: all. */
  readonly events: readonly FeedEventKind[];
  readonly minimumSeverity: FeedSeverity;
  /** The escalation delay: minutes in which someone else may acknowledge an incident first. */
  readonly afterMinutes?: number;
  /** SHA-256 of the code, 64 hex digits. */
  readonly verificationCodeHash: string;
  readonly createdAt: Date;
}

export type VerificationOutcome = "verified" | "wrong-code" | "void" | "not-found";

export class SubscriptionRepository extends Repository {
  async add(subscription: NewSubscription): Promise<AlertSubscription> {
    const data = { ...subscription, address: storableText(subscription.address), events: [...subscription.events] };
    return this.client.alertSubscription.create({ data });
  }

  /** Of one owner, or of everybody when `owner` is null; oldest first. */
  async list(owner: string | null): Promise<AlertSubscription[]> {
    const where = { removedAt: null, ...(owner !== null && { owner }) };
    return this.client.alertSubscription.findMany({ where, orderBy: [{ createdAt: "asc" }, { id: "asc" }] });
  }

  async get(id: string): Promise<AlertSubscription | null> {
    return this.client.alertSubscription.findUnique({ where: { id, removedAt: null } });
  }

  /** All verified subscriptions. Flagged ones are included, because only a successful delivery clears the flag. */
  async active(): Promise<AlertSubscription[]> {
    return this.client.alertSubscription.findMany({ where: { verifiedAt: { not: null } } });
  }

  /** Compares the hash of the entered code. A code is revoked after five wrong attempts. */
  async verify(id: string, codeHash: string, at: Date): Promise<VerificationOutcome> {
    const pending = { id, verifiedAt: null, verificationFailures: { lt: verificationFailuresMax } };
    const { count } = await this.client.alertSubscription.updateMany({
      where: { ...pending, verificationCodeHash: codeHash },
      data: { verifiedAt: at, verificationCodeHash: null },
    });
    if (count === 1) return "verified";
    await this.client.alertSubscription.updateMany({
      where: pending,
      data: { verificationFailures: { increment: 1 } },
    });
    const current = await this.get(id);
    if (current === null) return "not-found";
    if (current.verifiedAt !== null) return "verified";
    return current.verificationFailures < verificationFailuresMax ? "wrong-code" : "void";
  }

  /** Replaces the code of an unverified subscription, and withdraws the messages that still wait with an earlier one. */
  async renewCode(id: string, verificationCodeHash: string, delivery: NewDelivery): Promise<void> {
    await this.atomically((client) => [
      client.alertSubscription.updateMany({
        where: { id, verifiedAt: null },
        data: { verificationCodeHash, verificationFailures: 0 },
      }),
      client.alertDelivery.updateMany({
        where: { subscriptionId: id, purpose: "verification", state: { in: ["queued", "sending"] } },
        data: { state: "failed", lastReply: "replaced by a new code", claimedBy: null, claimedUntil: null },
      }),
      client.alertDelivery.createMany({ data: [deliveryRow(delivery)] }),
    ]);
  }

  /** When its codes were queued. */
  async codeTimes(id: string): Promise<Date[]> {
    const where = { subscriptionId: id, purpose: "verification" };
    const rows = await this.client.alertDelivery.findMany({ where, select: { createdAt: true } });
    return rows.map(({ createdAt }) => createdAt);
  }

  /** The messages so far stay on record for the former owners. */
  async setOwner(ids: readonly string[], owner: string): Promise<void> {
    await this.atomically((client) => [
      client.$executeRaw`
        UPDATE "AlertDelivery" SET "formerOwner" = subscription."owner" FROM "AlertSubscription" AS subscription
         WHERE subscription."id" = "subscriptionId" AND subscription."id" = ANY(${[...ids]})
           AND "state" IN ('sent', 'failed') AND "formerOwner" IS NULL`,
      client.alertSubscription.updateMany({ where: { id: { in: [...ids] } }, data: { owner } }),
    ]);
  }

  /** Records that deliveries to the address fail, with the latest reason and the time of the first. False if it is gone. */
  async flag(id: string, because: string, at: Date): Promise<boolean> {
    const count = await this.client.$executeRaw`
      UPDATE "AlertSubscription" SET "flaggedBecause" = ${storableText(because)},
             "flaggedAt" = coalesce("flaggedAt", to_timestamp(${at.getTime()} / 1000.0))
       WHERE "id" = ${id} AND "removedAt" IS NULL`;
    return count > 0;
  }

  async unflag(id: string): Promise<void> {
    await this.client.alertSubscription.updateMany({ where: { id }, data: { flaggedAt: null, flaggedBecause: null } });
  }

  /** Changes which alerts it gets, and when. */
  async update(
    id: string,
    {
      events,
      minimumSeverity,
      afterMinutes,
    }: Required<Pick<NewSubscription, "events" | "minimumSeverity" | "afterMinutes">>,
  ): Promise<void> {
    const data = { events: [...events], minimumSeverity, afterMinutes };
    await this.client.alertSubscription.updateMany({ where: { id }, data });
  }

  /**
   * The alerts that were sent or attempted stay on record.
   * @param address what the record shows from now on
   */
  async remove(id: string, address: string, at: Date): Promise<void> {
    const unattempted = { state: "queued", attemptLog: { equals: [] } };
    await this.atomically(({ alertDelivery, alertSubscription }) => [
      alertDelivery.deleteMany({ where: { subscriptionId: id, OR: [{ purpose: { not: "event" } }, unattempted] } }),
      alertDelivery.updateMany({
        where: { subscriptionId: id, state: "queued" },
        data: { state: "failed", lastReply: `${NOT_RETRIED}the subscription was removed` },
      }),
      alertSubscription.updateMany({
        where: { id },
        data: { removedAt: at, address, verifiedAt: null, verificationCodeHash: null, flaggedBecause: null },
      }),
      alertSubscription.deleteMany({ where: { id, deliveries: { none: {} } } }),
    ]);
  }
}
