/** What a tester has seen of policies in requests that passed, until its next health report. */
import type { StoredRecord, Violation } from "@redoubt/application/internal";
import {
  FAILURE_DETAIL_MAX,
  isDryRunId,
  POLICY_REPORTS_MAX,
  type PolicyReport,
  trimOldest,
  UNREADABLE_ID_DIGITS,
  UNREADABLE_IDS_MAX,
} from "@redoubt/shared";

type Request = Pick<StoredRecord, "operation" | "applicationVersion" | "principal"> & { readonly requestId?: string };

/** For one operation and type. The rest of a flood is not counted. */
const WAITING_IDS_MAX = 20 * UNREADABLE_IDS_MAX;
const CALLER_LENGTH_MAX = 128;

export class PolicyReports {
  /** The latest violation of each rule. */
  readonly #violations = new Map<string, PolicyReport>();
  readonly #unreadable = new Map<string, { readonly latest: PolicyReport; readonly caller: string; ids: string[] }>();

  /** The request passed only because its policy is not enforced. */
  addViolation({ operation, applicationVersion, requestId }: Request, { rule, detail }: Violation): void {
    if (requestId === undefined || isDryRunId(requestId)) return;
    const report = { rule, operation, applicationVersion, requestId, detail: detail.slice(0, FAILURE_DETAIL_MAX) };
    trimOldest(this.#violations.set(rule, report), POLICY_REPORTS_MAX);
  }

  /** The request was refused as if an object of this type were absent. */
  addUnreadable({ operation, applicationVersion, requestId, principal }: Request, type: string): void {
    if (requestId === undefined || isDryRunId(requestId)) return;
    const key = `${operation} ${type}`;
    const ids = this.#unreadable.get(key)?.ids ?? [];
    if (ids.length >= WAITING_IDS_MAX) return;
    ids.push(requestId.slice(0, UNREADABLE_ID_DIGITS));
    const latest = { rule: `${type}.read`, operation, applicationVersion, requestId, detail: "" };
    this.#unreadable.set(key, { latest, caller: principal.slice(0, CALLER_LENGTH_MAX), ids });
  }

  /** What does not fit into one health report waits for the next. */
  take(): PolicyReport[] {
    const reports = [...this.#violations.values()];
    this.#violations.clear();
    let room = UNREADABLE_IDS_MAX;
    for (const [key, waiting] of [...this.#unreadable]) {
      if (room === 0 || reports.length === POLICY_REPORTS_MAX) break;
      const ids = waiting.ids.splice(0, room);
      room -= ids.length;
      reports.push({ ...waiting.latest, unreadable: { ids, caller: waiting.caller } });
      // The others go first next time.
      this.#unreadable.delete(key);
      if (waiting.ids.length > 0) this.#unreadable.set(key, waiting);
    }
    return reports;
  }
}
