import { cp, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { migrateDeploy, migrationsDirectory } from "./migrate.ts";
import { query, usePostgres } from "./testing/postgres.test-support.ts";
import { startTimeoutMs } from "./testing/test-postgres.ts";

const postgres = usePostgres();
const subject = 'https://hooks.example.org/zq7?t="zq7"';
const title = `Alerts do not reach ${subject} (webhook, bob@example.org): 404 Not Found: no zq7`;
const CLEAN = "Alerts do not reach the webhook subscription of bob@example.org";
const event = { title, subject, about: "alerts-undelivered" };
const headline = { title: `${title}.` };
const subjectLine = "[warning] Alerts do not reach https://hooks.example.org/zq7…";
const at = new Date();
const feed = (number: number, kind: string, payload: object) => ({ number, at, kind, severity: "info", payload });

/** As release 0.4.0 stored them. */
const ROWS = {
  FeedEvent: [
    feed(1, "incident.opened", event),
    feed(2, "alert.delivery", { state: "failed", detail: "550 <zq7@example.org>" }),
    feed(3, "audit.appended", { action: "subscriptions.add", subject }),
    feed(4, "incident.opened", { title: "The disk is full", subject: "node-1" }),
  ],
  Incident: [
    {
      id: "1",
      key: "k",
      kind: "alerts-undelivered",
      title,
      subject,
      severity: "warning",
      state: "open",
      evidence: {},
      count: 1,
      timeline: [{ text: "404: zq7" }],
      openedAt: at,
      updatedAt: at,
    },
  ],
  IncidentGroup: [
    {
      id: 1,
      openedAt: at,
      state: {
        headline,
        event,
        subjects: [subject],
        findings: [{ headline, subjects: [subject] }],
        causes: [{ text: title }],
      },
    },
  ],
  ClusterSetting: [
    { key: "alerts.silences", value: [{ about: subject }, { about: null }], updatedBy: "ada", updatedAt: at },
  ],
  AlertSubscription: [
    {
      id: "s",
      owner: "ada",
      channel: "sms",
      address: "+491",
      minimumSeverity: "info",
      afterMinutes: 0,
      verificationFailures: 0,
      createdAt: at,
    },
  ],
  AlertDelivery: [
    {
      id: "d",
      subscriptionId: "s",
      purpose: "event",
      dedupeKey: "d",
      subject: subjectLine,
      message: {
        subject: subjectLine,
        text: `${title}.\nCheck it.`,
        event,
        incident: { severity: "warning", asks: "Check it." },
      },
      state: "queued",
      attempts: 0,
      attemptLog: [],
      nextAttemptAt: at,
      createdAt: at,
    },
  ],
};

test("an upgrade removes failing channels' addresses and replies, and notes what alerts have reported", {
  timeout: startTimeoutMs,
}, async () => {
  const [url, earlier] = [await postgres.emptyDatabase(), await mkdtemp(join(tmpdir(), "redoubt-migrations-"))];
  onTestFinished(() => rm(earlier, { recursive: true }));
  await cp(migrationsDirectory("manager"), earlier, {
    recursive: true,
    filter: (path) => !/_alert_(records|basis)/.test(path),
  });
  await migrateDeploy(url, earlier);
  for (const [table, rows] of Object.entries(ROWS))
    await query(url, `INSERT INTO "${table}" SELECT * FROM jsonb_populate_recordset(NULL::"${table}", $1)`, [
      JSON.stringify(rows),
    ]);
  await migrateDeploy(url, migrationsDirectory("manager"));
  const read = async (table: string) => [table, await query(url, `SELECT * FROM "${table}" ORDER BY 1`)];
  const after = Object.fromEntries(await Promise.all(Object.keys(ROWS).map(read)));
  expect(JSON.stringify(after, (_, value) => (typeof value === "bigint" ? 0 : value))).not.toContain("zq7");
  expect(after).toMatchObject({
    FeedEvent: [
      { payload: { title: CLEAN } },
      { payload: { detail: "550" } },
      {},
      { payload: ROWS.FeedEvent[3]?.payload },
    ],
    Incident: [{ title: CLEAN }],
    ClusterSetting: [{ value: [{ about: "subscription" }, { about: null }] }],
    AlertDelivery: [
      {
        subject: "[warning] Alerts do not reach a subscription",
        message: { text: `${CLEAN}\nCheck it.`, basis: { told: { severity: "warning", asks: true } } },
      },
    ],
  });
});
