/** Opens an incident for each finding, and closes it once the finding has been gone for a while. */
import type { Incidents } from "../../incidents/records/incidents.ts";
import { IncidentReconciler } from "../../incidents/records/reconciler.ts";
import type { Finding } from "../health/finding.ts";

const RESOLVED_AFTER_MS = 10_000;
/** A new manager needs this long to find again what its predecessor had found. */
const INHERITED_MS = 30_000;
const RESOLUTIONS: Readonly<Record<string, string>> = {
  "disk-low": "the disk has enough free space again",
  "disk-unwritable": "the disk accepts writes again",
  "database-down": "the database is available again",
  "database-refused": "the database is accepted again",
  "journal-refused": "the server has started",
  "file-lost": "the file is back",
  "certificate-expiring": "the certificate was replaced",
  "certificate-invalid": "a valid certificate is in use",
  "certificate-files": "the files hold a valid certificate and its key",
  "retention-failed": "retention works again",
  "retention-held": "no hold delays retention any more",
  "erasure-held": "the hold delays no erasure any more",
  "action-stuck": "the action has continued or ended",
  "webhooks-refused": "no further webhook has been refused",
  "operation-slow": "the slowdown is no longer measured",
  "held-back": "nobody is being held back any more",
  "review-queue-filling": "the review queue has room again",
  "review-queue-full": "the review queue has room again",
  "index-build-failed": "another deployment followed, or a day has passed",
  "edits-required": "a version with these edits is active",
  "restart-unsafe": "the process can be restarted again",
};
/** A warning stays open while the failure that it warned of lasts. */
const WARNING_OF: Readonly<Record<string, string>> = {
  "disk-unwritable": "disk-low",
  "review-queue-full": "review-queue-filling",
  "certificate-invalid": "certificate-expiring",
};

const resolutionOf = (kind: string): string => RESOLUTIONS[kind] ?? "the problem has ended";

export class FindingIncidents {
  readonly #incidents: Pick<Incidents, "openOfKind">;
  readonly #reconciler: IncidentReconciler;

  constructor(incidents: Pick<Incidents, "report" | "close" | "openOfKind">) {
    this.#incidents = incidents;
    this.#reconciler = new IncidentReconciler(incidents);
  }

  /** Takes over the incidents that an earlier manager left open. */
  async resume(nowMs: number): Promise<void> {
    for (const [kind, resolution] of Object.entries(RESOLUTIONS))
      for (const { key } of await this.#incidents.openOfKind(kind))
        if (this.#reconciler.adopt(key)) this.#reconciler.expireAt(key, nowMs + INHERITED_MS, resolution);
  }

  update(findings: readonly Finding[], nowMs: number): void {
    const closeAtMs = nowMs + RESOLVED_AFTER_MS;
    for (const { kind, subject, name = subject, node, severity, title, detail } of findings) {
      if (severity === null) continue;
      const key = `${kind}:${name}`;
      const about = { subject, ...(node !== undefined && { node }) };
      this.#reconciler.open({ key, kind, title, severity, ...about, detail, text: detail, evidence: { detail } });
      this.#reconciler.expireAt(key, closeAtMs, resolutionOf(kind));
      const warning = WARNING_OF[kind];
      if (warning !== undefined) this.#reconciler.expireAt(`${warning}:${subject}`, closeAtMs, resolutionOf(warning));
    }
    this.#reconciler.closeExpired(nowMs);
  }
}
