/**
 * The format version of everything in a data folder (the table in docs/operate/upgrades.md), recorded in cluster.json. An older
 * format is read in full, and further writes use the current format.
 */
import { DATA_FORMAT } from "@redoubt/shared";
import { RefusedError } from "../runtime/command-errors.ts";

export { DATA_FORMAT };

/**
 * What each format after the first added, shown when an older folder is started. Database migrations are named by their
 * folders.
 */
const CHANGES = [
  "checkpoints of state replicas are rebuilt to include invalid changes",
  "the manager's database gets tables for incidents and their notifications (20260401000000_incident_groups)",
  "the login database gets a table of login events (20260501000000_log_ins)",
  "the manager's database counts failures of servers and nodes (20260501000000_failures)",
  "the manager's database gets a table of health history (20260501000000_health_figures)",
  "state masters compress the rows that they write from now on",
  "the manager's database gets reviews, audit outcomes, API tokens and traffic history (20261225000003_review_and_audit, 20261225000004_api_tokens_and_traffic)",
  "the regulator's checkpoints keep idempotency keys, and the folder records its PostgreSQL major version",
  "replicas and masters store requests in batches, and the regulator and the manager keep screening rules and learned signatures (20261227000011_screening_rules)",
  "journals may continue from a snapshot (20261228000038_horizon), and managers on several hosts share a lease (20261228000040_manager_lease)",
  "the regulator keeps the cause and the sanction of each quarantined request, and end users' password hashes are strengthened as they log in",
  "the manager's database keeps what each quarantined request turned out to be, and the results of releases (20261229000001_review_jobs)",
  "the cluster may store repairs, index builds, end users' codes and logouts, and the secrets of providers",
  "the manager's database keeps the cluster's settings, and it and the login database get the cluster's stamp (20261230000001_cluster_stamp)",
  "replicas and masters build their stores from their journals, which takes minutes for a million objects, and the masters' databases drop repeated columns (20261229000000_narrow_heads)",
  "the history may hold conflicts that testers verified, and contracts may have unique entries with a condition; the stamps of the databases name their timelines (20270103000001_stamp_timeline)",
  "the manager's database keeps the idempotency keys of administrative changes (20270105000116_idempotency_keys) and links rejected requests to their later runs (20270105000416_later_runs); calls in the outbox record where they were sent; the addresses of alert channels are removed from incidents, events and the audit log (20270105001168_alert_records)",
  "records in the shapes of earlier formats are rewritten",
];

/** What will be migrated. Throws RefusedError for a folder that a newer version has written to. */
export function migrationsOf(format: number): string[] {
  if (format > DATA_FORMAT)
    throw new RefusedError(
      `this data folder was used by a newer version of Redoubt (format ${format}, and this version supports up to ${DATA_FORMAT}): start it with that version (see docs/operate/upgrades.md#downgrading)`,
    );
  return CHANGES.slice(format - 1).map((change) => `migrating this data folder: ${change}`);
}
