/**
 * Repositories for the databases of the state masters and the configuration manager. No other package imports Prisma.
 */
export { connectClient, probePrimary } from "./connection.ts";
export { isTransient } from "./failures.ts";
export type {
  AlertSubscription,
  BlockedHost,
  Degree,
  DegreePlan,
  Incident,
  IncidentGroup as IncidentGroupRow,
} from "./generated/manager/client.ts";
export type { ApiTokenRow } from "./manager/api-tokens.ts";
export type { AttributionRow } from "./manager/attributions.ts";
export type { StoredPayload } from "./manager/copies.ts";
export type { AuditResult, AuditRowWithResult, AuditSearch } from "./manager/audit/audit.ts";
export { auditHash, type AuditRow } from "./manager/audit/audit-chain.ts";
export * from "./manager/clients.ts";
export * from "./manager/degrees.ts";
export type { DeletionKey, DeletionRow, SearchPosition } from "./manager/deletions.ts";
export type { ErasureRow, ErasureSearch } from "./manager/erasures.ts";
export * from "./manager/failures.ts";
export type { HealthFigureRow } from "./manager/health-figures.ts";
export * from "./manager/incident-groups.ts";
export * from "./manager/incidents.ts";
export { fencedUrl, LeaseStore, type StateRow } from "./manager/lease/lease.ts";
export { type ManagerOpening, readManagerOpening } from "./manager/opening.ts";
export * from "./manager/outbox.ts";
export * from "./manager/quarantine.ts";
export type { OpenHold } from "./manager/review/open-reviews.ts";
export * from "./manager/review/review-jobs.ts";
export type { RuleEdit, RuleRow, RuleWrite, StoredRule } from "./manager/rules.ts";
export * from "./manager/screening.ts";
export * from "./manager/settings.ts";
export { type ManagerStore, openManagerStore } from "./manager/store.ts";
export * from "./manager/subscriptions.ts";
export { trafficResolutions, type TrafficSample } from "./manager/traffic-buckets.ts";
export { openMasterStore } from "./master/client.ts";
export { MasterStore } from "./master/master-store.ts";
export * from "./master/rows.ts";
export { plainPayload } from "./master/stored-payload.ts";
export { migrateDeploy, migrationsDirectory } from "./migrate.ts";
