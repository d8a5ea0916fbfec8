/**
 * Explains in one sentence why a version is invalid: the decision that aborted it, as reported by replicas, and the
 * recorded check that it failed.
 */
import type { AttributionRow, ManagerStore } from "@redoubt/database";
import { type AttributionEvidence, type ChangeEnd, checkTitle } from "@redoubt/shared";
import type { ManagerDatabase } from "../../storage/database.ts";

interface Ended {
  readonly requestId: string;
  /** Absent where only an object's versions are known. */
  readonly attempt?: number;
  readonly end?: ChangeEnd;
}

export type WhyInvalid = (change: Ended) => string;

/** Looks up all failed changes at once. Without the database, the explanation uses only the replicas' data. */
export async function whyInvalid(database: ManagerDatabase, changes: readonly Ended[]): Promise<WhyInvalid> {
  const failed = changes.filter(({ end }) => end?.cause === "failed").map(({ requestId }) => requestId);
  const records =
    failed.length === 0 ? NOTHING : await database.answering((store) => read(store, failed)).catch(() => NOTHING);
  return (change) => explain(change, records);
}

export interface Records {
  readonly attributions: readonly AttributionRow[];
  /** Permanently rejected requests. */
  readonly rejected: ReadonlySet<string>;
}

const NOTHING: Records = { attributions: [], rejected: new Set() };

async function read(store: ManagerStore, requestIds: readonly string[]): Promise<Records> {
  const ids = [...new Set(requestIds)];
  const [attributions, rejected] = await Promise.all([
    store.attributions.ofRequests(ids),
    store.quarantine.rejectedAmong(ids),
  ]);
  return { attributions, rejected: new Set(rejected) };
}

/** Pure. */
export function explain({ requestId, attempt, end }: Ended, { attributions, rejected }: Records): string {
  if (!end) return "No replica holds it as part of the state.";
  const where = `aborted in slot ${end.slot}`;
  switch (end.cause) {
    case "failed": {
      const check = failedCheck(
        attributions.filter((each) => each.requestId === requestId),
        attempt,
      );
      const what =
        check === undefined ? "It failed its acceptance test" : `It failed “${checkTitle(check)}” (${check})`;
      const closure = rejected.has(requestId)
        ? "; its request is closed, so that none of its changes can be verified"
        : "";
      return `${what}; ${where}${closure}.`;
    }
    case "follows":
      return `It continues an aborted change; ${where}.`;
    case "unsettled":
      return `The settlement of its epoch did not keep it, because too few replicas held it; ${where}.`;
    case "overtaken":
      return `Another change was verified in its place; ${where}.`;
  }
}

/** The check that this attempt failed, if recorded; otherwise the check that the request failed. */
function failedCheck(attributions: readonly AttributionRow[], attempt: number | undefined): string | undefined {
  const runs = attributions.flatMap(({ evidence }) => (evidence as AttributionEvidence | null)?.runs ?? []);
  const run = runs.find((each) => each.outcome === "failed" && each.attempt === attempt && each.check !== "");
  return run?.check ?? attributions.at(-1)?.check;
}
