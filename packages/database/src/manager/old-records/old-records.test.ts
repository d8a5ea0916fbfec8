import pg from "pg";
import { expect, onTestFinished, test } from "vitest";
import { usePostgres } from "../../testing/postgres.test-support.ts";
import { openManagerStore } from "../store.ts";
import { RECORDS_KEPT_MS } from "./old-records.ts";

const postgres = usePostgres();
const now = new Date("2030-01-01T00:00:00Z");
const old = new Date(now.getTime() - RECORDS_KEPT_MS - 1);
const recent = new Date(old.getTime() + 2);
const older = new Date(old.getTime() - 1);

type Row = Record<string, unknown>;
const alerts = Array.from({ length: 1_500 }, (_, index) => ({ id: `gone ${index}`, state: "sent" }));

/** The first column names a row. Other required columns get a filler, and times are old. */
const ROWS: Record<string, Row[]> = {
  Incident: [{ id: "gone", closedAt: old }, { id: "open" }, { id: "recent", closedAt: recent }],
  IncidentGroup: [{ id: -1, closedAt: old }, { id: 2 }, { id: 3, closedAt: recent }],
  AlertSubscription: [{ id: "gone", removedAt: old }, { id: "with alerts", removedAt: old }, { id: "in use" }],
  AlertDelivery: [
    ...alerts,
    { id: "gone with its incident", state: "failed", incidentId: -1, subscriptionId: "gone" },
    { id: "of an open incident", state: "sent", incidentId: 2 },
    { id: "of a recent incident", state: "sent", incidentId: 3 },
    { id: "queued", state: "queued" },
    { id: "recent", state: "sent", createdAt: recent },
  ].map((row) => ({ ...row, dedupeKey: row.id, ...(!("subscriptionId" in row) && { subscriptionId: "with alerts" }) })),
  BlockedHost: [
    { id: "gone", liftedAt: old, requestId: "gone" },
    { id: "gone by expiry", expiresAt: old },
    { id: "in force", requestId: "blocks" },
  ],
  Signature: [
    { id: "gone", revokedAt: old, requestId: "gone" },
    { id: "in force", requestId: "taught" },
  ],
  QuarantinedRequest: [
    ...["gone", "blocks", "taught"].map((requestId) => ({ requestId, decidedAt: old })),
    { requestId: "counted", decidedAt: old, signatureId: "in force" },
    { requestId: "undecided" },
    { requestId: "recent", decidedAt: recent },
  ],
  Attribution: [
    { id: "gone", requestId: "gone" },
    { id: "needed", requestId: "undecided" },
    { id: "new", at: recent },
  ],
  ReviewJob: [{ id: "gone" }, { id: "needed" }],
  ReviewResult: [
    { jobId: "gone", requestId: "gone" },
    { jobId: "needed", requestId: "blocks" },
  ],
  DegreePlan: [
    { id: "gone", startedAt: older, finishedAt: old },
    { id: "last", startedAt: old, finishedAt: old },
  ],
};
const FILLERS: Row = { text: "-", jsonb: "{}", bytea: "", integer: 0, "timestamp with time zone": old };

test("finished records go when they are old, and stay while anything needs them", async () => {
  const url = await postgres.database("manager");
  const [client, store] = [new pg.Client(url), openManagerStore(url)];
  await client.connect();
  onTestFinished(async () => void (await Promise.all([client.end(), store.close()])));
  for (const [table, rows] of Object.entries(ROWS)) {
    const { rows: required } = await client.query(
      "SELECT column_name, data_type FROM information_schema.columns WHERE table_name = $1 AND is_nullable = 'NO'",
      [table],
    );
    const filled = Object.fromEntries(required.map((each) => [each.column_name, FILLERS[each.data_type] ?? 0]));
    await client.query(`INSERT INTO "${table}" SELECT * FROM jsonb_populate_recordset(NULL::"${table}", $1)`, [
      JSON.stringify(rows.map((row) => ({ ...filled, ...row }))),
    ]);
  }
  await store.oldRecords.prune(now, now);
  for (const [table, rows] of Object.entries(ROWS)) {
    const [key = ""] = Object.keys(rows[0] ?? {});
    const left = (await client.query(`SELECT "${key}"::text AS key FROM "${table}"`)).rows.map((row) => row.key);
    const wanted = rows.map((row) => String(row[key])).filter((name) => !/^(gone|-)/.test(name));
    expect(left.sort(), table).toEqual(wanted.sort());
  }
});
