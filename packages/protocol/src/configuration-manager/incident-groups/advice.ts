/** For each kind of reported incident: what the system did, what the reader should do, and on which page. */

export interface Advice {
  readonly did: string;
  /** A command comes last, as "Use redoubt …". The console shows a button in place of that sentence. */
  readonly asks: string | null;
  /** `%` stands for the subject. */
  readonly path: string;
  /** Reports of this kind about the same subject are one incident. */
  readonly isPerSubject?: boolean;
  /** Reports of this kind within a few minutes probably have one cause: they are one incident, named after the most severe. */
  readonly isOneCause?: boolean;
  /** It escalates the incident of the server that is its subject. */
  readonly isAboutServer?: boolean;
  /** Expected while the node is under maintenance. */
  readonly isDowntime?: boolean;
  /** Its reporter already waits before it opens and closes it, so messages are not delayed again. */
  readonly isDebounced?: boolean;
  /** It is part of its node's incident if that node is down. */
  readonly isHostSymptom?: boolean;
}

/** Stands for the page of the incident itself, whose number is not known yet. */
export const OWN_PAGE = "/incidents";

export const UNUSUAL_DELETIONS = "unusual-deletions";

export const ADVICE: Readonly<Record<string, Advice>> = {
  outage: {
    isDebounced: true,
    did: "",
    asks: "Start or repair the servers that are down. Use redoubt status --check.",
    path: "/nodes#servers",
  },
  "crash-loop": {
    isDowntime: true,
    isAboutServer: true,
    did: "Restarting it has not helped.",
    asks: "Check its log for the cause.",
    path: "/servers/%",
  },
  failover: {
    isHostSymptom: true,
    isDowntime: true,
    isDebounced: true,
    did: "",
    asks: "Check the log of the server that failed.",
    path: "/servers/%",
  },
  "move-failed": {
    did: "Servers that had not moved yet stay on their nodes.",
    asks: "Remove the cause, then start the removal or the rebalancing again.",
    path: "/nodes#moves",
  },
  "action-stuck": {
    isPerSubject: true,
    isDowntime: true,
    did: "",
    asks: "Remove what it is waiting for, or stop the action. Use redoubt status.",
    path: "/",
  },
  "disk-full": {
    did: "The server acknowledges no writes until there is free space, then resumes automatically.",
    asks: "Free disk space.",
    path: "/servers/%",
  },
  "disk-low": { did: "", asks: "Free disk space before writes fail.", path: "/nodes#resources" },
  "disk-unwritable": {
    did: "Servers on this disk acknowledge no writes until it is writable again.",
    asks: "Free disk space or repair the file system.",
    path: "/nodes#resources",
  },
  "database-down": {
    isOneCause: true,
    isDebounced: true,
    did: "",
    asks: "Check the database, its log and the load on its machine.",
    path: "/nodes#resources",
  },
  "database-failover": {
    did: "The cluster uses the new primary.",
    asks: "Unless this was a planned switchover, find out why the former primary failed. Make sure that there is a standby.",
    path: "/nodes#resources",
  },
  "database-refused": {
    did: "The cluster does not use it, and keeps serving clients.",
    asks: "Restore the database, or accept it as it is.",
    path: "/nodes#resources",
  },
  "journal-refused": {
    did: "The server does not start.",
    asks: "Put the right journal back, or rebuild the server.",
    path: "/servers/%",
  },
  "file-lost": { did: "", asks: "Put the file back before any server restarts.", path: OWN_PAGE },
  "node-copied": {
    did: "The copy was refused.",
    asks: "Stop the copy. To add it as a new host, empty its data folder and invite it.",
    path: "/nodes",
  },
  "certificate-expiring": { did: "", asks: "Renew the certificate.", path: "/nodes#resources" },
  "certificate-invalid": {
    did: "",
    asks: "Install a valid certificate, or correct the clock.",
    path: "/nodes#resources",
  },
  "certificate-files": {
    did: "The previous certificate stays in use.",
    asks: "Install a valid certificate with its key.",
    path: "/nodes#resources",
  },
  "restart-unsafe": {
    did: "The process keeps running.",
    asks: "Fix the cause; rejuvenation then resumes.",
    path: "/nodes#servers",
  },
  "nodes-needed": {
    did: "The other servers keep running.",
    asks: "Bring back the nodes that are down, or add nodes.",
    path: "/replication",
  },
  "acceptance-test-suspect": {
    did: "No client is blocked for these failures.",
    asks: "Fix the application or roll it back.",
    path: "/applications",
  },
  "operation-fault": {
    isPerSubject: true,
    did: "These requests are rejected, and nobody is sanctioned for them.",
    asks: "Fix the application, or correct the data.",
    path: "/quarantine?state=all&operation=%",
  },
  "invariant-violated": {
    did: "These requests get 409 and change nothing. Nobody is sanctioned for them.",
    asks: "If callers' input can cause this, refuse it in the input's schema. Otherwise fix the operation.",
    path: "/requests#conflicts",
  },
  "policy-reported": {
    did: "These requests are served, because the policy only reports.",
    asks: "If they are honest, correct the policy. Otherwise enforce it, and check the history for earlier ones.",
    path: "/history",
  },
  "limit-exceeded": {
    did: "These requests get 422 and change nothing. Nobody is sanctioned for them.",
    asks: "Change the application so that it stays below the limit, for example by paging or by splitting an object.",
    path: "/requests#conflicts",
  },
  "shared-address": {
    did: "Other callers at this address are still served.",
    asks: "If it is a proxy, start the cluster with --trust-proxy.",
    path: OWN_PAGE,
  },
  "machine-too-slow": {
    did: "Fewer requests are admitted at a time.",
    asks: "Stop other work on the machine, or add CPUs.",
    path: "/nodes",
  },
  "near-limit": {
    did: "Requests that exceed the limit will fail with 422.",
    asks: "Change the application so that it stays below the limit.",
    path: OWN_PAGE,
  },
  "disk-damage": { did: "The data is being repaired from intact copies.", asks: null, path: "/servers/%" },
  "false-history": {
    did: "The history was read from another replica.",
    asks: "Isolate the replica. Use redoubt server isolate.",
    path: "/servers/%",
  },
  "worker-attempt": {
    did: "The sandbox denied the access.",
    asks: "Review what it tried. Use redoubt server violation list.",
    path: "/servers/%",
  },
  "server-convicted": {
    isPerSubject: true,
    did: "",
    asks: "Follow its replacement, and find out how it was compromised. Use redoubt server conviction list.",
    path: "/isolation#convictions",
  },
  "link-violation": { did: "The connection was closed.", asks: "Check the logs of both servers.", path: OWN_PAGE },
  "alerts-undelivered": {
    did: "",
    asks: "Check the address and its server.",
    path: "/alerts/channels#deliveries",
  },
  "alert-channel-failed": {
    did: "Messages on this channel are kept and retried.",
    asks: "Correct the channel's settings, or renew its credentials.",
    path: "/alerts/channels",
  },
  "effects-undelivered": {
    isPerSubject: true,
    did: "They are kept until they succeed or are discarded.",
    asks: "Check the destination, then retry the failed deliveries. Resolve calls whose outcome is unknown.",
    path: "/effects?effect=%",
  },
  repair: {
    isPerSubject: true,
    did: "",
    asks: "See its state and what to do. Use redoubt repair list.",
    path: "/history",
  },
  "approval-needed": {
    isDebounced: true,
    did: "",
    asks: "An approver must approve or decline it.",
    path: "/approvals?id=%",
  },
  "holds-expiring": { isDebounced: true, did: "", asks: "Run or reject what is held.", path: "/quarantine" },
  "review-queue-filling": {
    did: "",
    asks: "Review the held requests, or narrow the rule that holds them. At the limit, further ones are refused.",
    path: "/quarantine",
  },
  "review-queue-full": {
    did: "Refused requests are not executed, and their senders must send them again.",
    asks: "Review the held requests, or narrow the rule that holds them.",
    path: "/quarantine",
  },
  "backup-failed": {
    did: "The backup is retried within five minutes. No older backup was deleted.",
    asks: "Find the cause and fix it. Use redoubt backup list.",
    path: "/storage",
  },
  "backup-overdue": {
    did: "",
    asks: "Check the latest backups and their folder. Use redoubt backup list.",
    path: "/storage",
  },
  "retention-failed": {
    did: "The history stays on the replica's disk, and the step is retried.",
    asks: "Fix the cause before the disk is full. Use redoubt history retention show.",
    path: "/storage",
  },
  "retention-held": {
    did: "",
    asks: "Resolve the cause of the hold, or lift it. Use redoubt erasure hold list.",
    path: "/erasure#holds",
  },
  "erasure-held": {
    did: "All that it does not hold is erased on time.",
    asks: "Resolve the cause of the hold, or lift it. Use redoubt erasure hold list.",
    path: "/erasure#holds",
  },
  [UNUSUAL_DELETIONS]: {
    did: "Their past values are not erased until the hold is lifted.",
    asks: "Find out who deleted them. Repair the deletions if they were an attack, then lift the hold. Use redoubt erasure hold list.",
    path: "/erasure#holds",
  },
  "heartbeat-failed": {
    did: "The outside monitor may report this cluster as down.",
    asks: "Check the heartbeat URL and the network.",
    path: "/alerts/channels",
  },
  "intrusion-suspected": {
    isPerSubject: true,
    did: "No server was stopped.",
    asks: "Review the findings, then clear the suspicion.",
    path: "/isolation#detectors",
  },
  "webhooks-refused": {
    isPerSubject: true,
    did: "The application has not received these events.",
    asks: "If the provider sent them, correct the cause and have it send them again.",
    path: "/effects",
  },
  "edits-required": {
    isPerSubject: true,
    did: "The version keeps serving as it is.",
    asks: "Make the edits that redoubt app check shows, and deploy again.",
    path: "/applications",
  },
  "index-build-failed": {
    did: "The previous version keeps serving.",
    asks: "Review the failed build.",
    path: "/applications",
  },
  "operation-slow": {
    isPerSubject: true,
    did: "",
    asks: "Check the last deployment, the data that it reads, and the load of the nodes.",
    path: "/#operations",
  },
  "held-back": {
    isPerSubject: true,
    did: "Redoubt serves lighter callers first. Nobody is blocked.",
    asks: "If this load is wanted, raise the caller's weight. If not, set a rate limit.",
    path: "/load",
  },
  isolation: { did: "", asks: "Save the missing files from its node.", path: "/isolation#isolation" },
  "certificates-ended": { did: "New certificates are issued automatically.", asks: null, path: OWN_PAGE },
};
const GENERAL: Advice = { did: "", asks: "Review the incident.", path: OWN_PAGE };

export const adviceFor = (kind: string): Advice => (Object.hasOwn(ADVICE, kind) && ADVICE[kind]) || GENERAL;

export const incidentPath = (kind: string, subject: string): string =>
  adviceFor(kind).path.replace("%", () => encodeURIComponent(subject.replace(/\p{Cs}/gu, "")));
