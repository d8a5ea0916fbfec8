/**
 * The manager's own records of a request: quarantine, attributions and incidents. They outlive the regulator's
 * in-memory data.
 */
import type { ManagerStore, QuarantineRow } from "@redoubt/database";
import { quarantineReasonOf } from "@redoubt/protocol";
import type { Finding, RequestId, RequestTraceSeen } from "@redoubt/shared";
import { conclusionOf, evidenceOf } from "../../quarantine/review/finding.ts";
import {
  laterRunOf,
  receivedAtOf,
  replyStatusOf,
  verdictSentence,
  whoOf,
} from "../../quarantine/review/quarantine-item.ts";
import { stateOf, stateTitleOf, summaryOf } from "../../quarantine/review/evidence/standing.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import type { IncidentOfRequest } from "./request-fault.ts";
import type { RequestAttribution, RequestHistory } from "./types.ts";

export type Entry = Readonly<Record<string, unknown>>;

const INCIDENTS_SEARCHED = 500;

export interface Recorded {
  readonly quarantined:
    | {
        readonly operation: string;
        readonly client: string | null;
        readonly host: string;
        readonly at: string;
        readonly finding: Finding;
        readonly conclusion: string;
        readonly summary: string;
        readonly replyStatus: number | null;
        /** It was held and released, so it has left L1. */
        readonly hasRun: boolean;
        readonly reason: string;
        readonly check: string;
        readonly detail: string;
        readonly executionServer: string;
        readonly shown: NonNullable<RequestHistory["quarantine"]>;
      }
    | undefined;
  readonly runs: Readonly<RequestHistory["runs"]>;
  readonly trace: RequestTraceSeen | undefined;
  readonly attributions: readonly RequestAttribution[];
  readonly incidents: readonly IncidentOfRequest[];
  /** There are no records of this request. */
  readonly isEmpty: boolean;
  /** The database is unavailable. Data from the regulator and the masters is still shown. */
  readonly isUnavailable: boolean;
}

const NOTHING = {
  quarantined: undefined,
  runs: [],
  trace: undefined,
  attributions: [],
  incidents: [],
  isEmpty: true,
} as const;

export async function recordsOf(database: ManagerDatabase, requestId: RequestId): Promise<Recorded> {
  const found = await database.answering((store) => read(store, requestId)).catch(() => undefined);
  if (!found) return { ...NOTHING, isUnavailable: true };
  const { row, runs, attributions, incidents } = found;
  const { evidence = {} } = (row?.detail ?? {}) as { evidence?: Entry };
  return {
    quarantined: row ? quarantinedOf(row) : undefined,
    runs,
    trace: traceOf(evidence),
    // The rows were written from the regulator's events, which have this shape.
    attributions: attributions.map((each) => ({ ...each, at: each.at.toISOString() })) as RequestAttribution[],
    incidents: incidents
      .filter((incident) => (incident.evidence as Entry | null)?.requestId === requestId)
      .map(({ id, title, subject, openedAt, closedAt, timeline }) => ({
        incidentId: id,
        title,
        subject,
        openedAt: openedAt.toISOString(),
        closedAt: closedAt?.toISOString() ?? null,
        lines: Array.isArray(timeline) ? timeline.flatMap((line) => text((line as Entry | null)?.text) ?? []) : [],
      })),
    isEmpty: !row && runs.length === 0 && attributions.length === 0,
    isUnavailable: false,
  };
}

async function read(store: ManagerStore, requestId: RequestId) {
  const [row, origin, attributions, incidents] = await Promise.all([
    store.quarantine.get(requestId),
    store.quarantine.originOf(requestId),
    store.attributions.of(requestId),
    store.incidents.list({ limit: INCIDENTS_SEARCHED, openOnly: false }),
  ]);
  const runs: RequestHistory["runs"] = [];
  for (const reviewed of [origin, row]) {
    const run = reviewed && (await laterRunOf(store, reviewed));
    if (run) runs.push({ ...run, requestId: reviewed.requestId });
  }
  return { row, runs, attributions, incidents };
}

function quarantinedOf(row: QuarantineRow): NonNullable<Recorded["quarantined"]> {
  const evidence = evidenceOf(row);
  const { check, detail, executionServer } = evidence;
  const { finding, title } = conclusionOf(row);
  const { decidedBy, decidedAt, decisionReason, returned } = whoOf(row);
  return {
    operation: row.operation,
    client: row.client,
    host: row.host,
    at: receivedAtOf(row),
    finding,
    conclusion: `${title} ${verdictSentence(row, evidence)}`,
    summary: summaryOf({ ...row, check }),
    replyStatus: replyStatusOf(row, null),
    hasRun: row.held && row.state === "released",
    reason: row.reason,
    check,
    detail,
    executionServer,
    shown: {
      state: stateOf(row),
      stateTitle: stateTitleOf(row),
      returned,
      reason: quarantineReasonOf(row.reason),
      check,
      decidedBy,
      decidedAt,
      decisionReason,
    },
  };
}

export const text = (value: unknown): string | null => (typeof value === "string" && value !== "" ? value : null);

/** The regulator is trusted, so this checks only that a trace is present. */
export const traceOf = ({ trace }: Entry): RequestTraceSeen | undefined =>
  typeof trace === "object" && trace !== null && "hops" in trace ? (trace as RequestTraceSeen) : undefined;
