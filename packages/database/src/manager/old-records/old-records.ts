/**
 * Deletes the manager's records of finished things once they are old. A record stays while a remaining one refers to it, so
 * that no page shows half of a story. The audit log, the history of rules, clients and tokens are never deleted.
 */
import { Repository } from "../repository.ts";

/** How long the manager keeps resolved incidents, sent alerts, decided requests, and ended blocks and signatures, unless a hold keeps them. @limit Administration */
export const RECORDS_KEPT_MS = 400 * 86_400_000;
const ROWS_PER_STATEMENT = 1_000;

const none = (from: string): string => `NOT EXISTS (SELECT FROM ${from})`;

/** The condition on a row `it` of each table, with `$1` as the limit. Rows that refer to others come first. */
const OLD: Readonly<Record<string, string>> = {
  Incident: `"closedAt" < $1`,
  IncidentGroup: `"closedAt" < $1`,
  AlertDelivery: `"createdAt" < $1 AND "state" IN ('sent', 'failed') AND ${none(`"IncidentGroup" WHERE "id" = it."incidentId"`)}`,
  AlertSubscription: `"removedAt" < $1 AND ${none(`"AlertDelivery" WHERE "subscriptionId" = it."id"`)}`,
  BlockedHost: `least("liftedAt", "expiresAt") < $1`,
  Signature: `"revokedAt" < $1`,
  QuarantinedRequest: `"decidedAt" < $1 AND ${none(`"BlockedHost" WHERE "requestId" = it."requestId"`)}
    AND ${none(`"Signature" WHERE "requestId" = it."requestId"`)} AND ${none(`"Signature" WHERE "id" = it."signatureId"`)}`,
  Attribution: `"at" < $1 AND ${none(`"QuarantinedRequest" WHERE "requestId" = it."requestId"`)}`,
  ReviewJob: `"at" < $1 AND ${none(`"ReviewResult" JOIN "QuarantinedRequest" USING ("requestId") WHERE "jobId" = it."id"`)}`,
  DegreePlan: `"finishedAt" < $1 AND "startedAt" < (SELECT max("startedAt") FROM "DegreePlan" WHERE "component" = it."component")`,
};

export class OldRecordRepository extends Repository {
  /** @param heldFrom a record that was finished at this time or later stays, however old it is */
  async prune(now: Date, heldFrom: Date): Promise<void> {
    const limit = new Date(Math.min(now.getTime() - RECORDS_KEPT_MS, heldFrom.getTime()));
    for (const [table, condition] of Object.entries(OLD)) {
      const rows = `SELECT ctid FROM "${table}" it WHERE ${condition} LIMIT ${ROWS_PER_STATEMENT}`;
      const statement = `DELETE FROM "${table}" WHERE ctid = ANY (ARRAY(${rows}))`;
      for (let deleted = ROWS_PER_STATEMENT; deleted === ROWS_PER_STATEMENT;)
        deleted = await this.client.$executeRawUnsafe(statement, limit);
    }
  }
}
