/** The configuration manager's database: one repository per subject over one connection pool. */

import { PrismaClient } from "../generated/manager/client.ts";
import { poolAdapter, transactionOptions } from "../prisma-adapter.ts";
import { ApiTokenRepository } from "./api-tokens.ts";
import { AttributionRepository } from "./attributions.ts";
import { AuditRepository } from "./audit/audit.ts";
import { ClientRepository } from "./clients.ts";
import { DegreeRepository } from "./degrees.ts";
import { DeletionRepository } from "./deletions.ts";
import { ErasureRepository } from "./erasures.ts";
import { FailureRepository } from "./failures.ts";
import { FeedRepository } from "./feed.ts";
import { HealthFigureRepository } from "./health-figures.ts";
import { IdempotencyKeyRepository } from "./idempotency-keys.ts";
import { CopyRepository } from "./copies.ts";
import { IncidentGroupRepository } from "./incident-groups.ts";
import { IncidentRepository } from "./incidents.ts";
import { OldRecordRepository } from "./old-records/old-records.ts";
import { OutboxRepository } from "./outbox.ts";
import { QuarantineRepository } from "./quarantine.ts";
import { OpenReviewRepository } from "./review/open-reviews.ts";
import { ReleaseApprovalRepository } from "./review/release-approvals.ts";
import { ReviewJobRepository } from "./review/review-jobs.ts";
import { RuleRepository } from "./rules.ts";
import { ScreeningRepository } from "./screening.ts";
import { SettingRepository } from "./settings.ts";
import { SubscriptionRepository } from "./subscriptions.ts";
import { TrafficBucketRepository } from "./traffic-buckets.ts";

const connectionsMax = 8;

export type ManagerStore = Readonly<ReturnType<typeof openManagerStore>>;

/** Connects lazily, and reconnects after a database restart. */
export function openManagerStore(url: string) {
  const client = new PrismaClient({
    adapter: poolAdapter(url, connectionsMax, { isStamped: true }),
    transactionOptions,
  });
  return {
    apiTokens: new ApiTokenRepository(client),
    attributions: new AttributionRepository(client),
    audit: new AuditRepository(client),
    clients: new ClientRepository(client),
    degrees: new DegreeRepository(client),
    deletions: new DeletionRepository(client),
    erasures: new ErasureRepository(client),
    failures: new FailureRepository(client),
    feed: new FeedRepository(client),
    healthFigures: new HealthFigureRepository(client),
    idempotencyKeys: new IdempotencyKeyRepository(client),
    copies: new CopyRepository(client),
    incidentGroups: new IncidentGroupRepository(client),
    incidents: new IncidentRepository(client),
    oldRecords: new OldRecordRepository(client),
    outbox: new OutboxRepository(client),
    quarantine: new QuarantineRepository(client),
    releaseApprovals: new ReleaseApprovalRepository(client),
    openReviews: new OpenReviewRepository(client),
    reviewJobs: new ReviewJobRepository(client),
    rules: new RuleRepository(client),
    screening: new ScreeningRepository(client),
    settings: new SettingRepository(client),
    subscriptions: new SubscriptionRepository(client),
    trafficBuckets: new TrafficBucketRepository(client),
    close: (): Promise<void> => client.$disconnect(),
  };
}
