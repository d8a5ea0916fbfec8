/** The topics of incidents. One that has none, such as a failing alert channel, concerns every subscriber. */
import { type AlertTopic, alertTopics } from "@redoubt/shared";
import type { IncidentGroup } from "./group.ts";

/** A kind of reported incident may be under several topics. */
const KINDS: Readonly<Record<AlertTopic, readonly string[]>> = {
  reviews: ["approval-needed", "holds-expiring", "review-queue-filling", "review-queue-full"],
  attacks: [
    "false-history",
    "intrusion-suspected",
    "isolation",
    "link-violation",
    "node-copied",
    "repair",
    "server-convicted",
    "shared-address",
    "unusual-deletions",
    "worker-attempt",
  ],
  availability: [
    "action-stuck",
    "backup-failed",
    "backup-overdue",
    "certificate-expiring",
    "certificate-files",
    "certificate-invalid",
    "certificates-ended",
    "crash-loop",
    "database-down",
    "database-failover",
    "database-refused",
    "disk-damage",
    "disk-full",
    "disk-unwritable",
    "failover",
    "file-lost",
    "heartbeat-failed",
    "journal-refused",
    "move-failed",
    "nodes-needed",
    "outage",
    "restart-unsafe",
  ],
  capacity: [
    "disk-full",
    "disk-low",
    "disk-unwritable",
    "held-back",
    "limit-exceeded",
    "machine-too-slow",
    "near-limit",
    "nodes-needed",
    "operation-slow",
    "retention-failed",
    "retention-held",
  ],
  application: [
    "acceptance-test-suspect",
    "edits-required",
    "effects-undelivered",
    "erasure-held",
    "index-build-failed",
    "invariant-violated",
    "limit-exceeded",
    "near-limit",
    "operation-fault",
    "operation-slow",
    "policy-reported",
    "repair",
    "webhooks-refused",
  ],
};

export const topicsOfKind = (kind: string): AlertTopic[] => alertTopics.filter((topic) => KINDS[topic].includes(kind));

/** The topics of all its findings; empty if one of them concerns everybody. */
export function topicsOf(group: IncidentGroup): AlertTopic[] {
  const all = group.findings.map(({ headline }) => headline.topics ?? []);
  return all.some(({ length }) => length === 0) ? [] : alertTopics.filter((topic) => all.flat().includes(topic));
}
