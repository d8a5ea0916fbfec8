import { readdirSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { migrateDeploy, migrationsDirectory } from "./migrate.ts";
import { payloadKeyOf } from "./manager/quarantine.ts";
import { query, usePostgres } from "./testing/postgres.test-support.ts";
import { startTimeoutMs } from "./testing/test-postgres.ts";

const postgres = usePostgres();
const at = new Date(0).toISOString();
const excused = (...hops: object[]) => ({ blamed: false, trace: { hops } });
const failed = (server: string) => ({ kind: "failed", server });

/** The evidence, its finding, and its signature's group. */
const EVIDENCE: [evidence: unknown, finding: string, group?: string][] = [
  [undefined, "attack", "learned-0"],
  [{ signature: "exact-1", blamed: true, spared: true }, "attack", "exact-1"],
  [{ lane: "learned-1", spared: true }, "attack", "learned-1"],
  [{ lane: "rule:large", spared: true }, "unproved"],
  [{ spared: true, failure: "thrown" }, "bug"],
  [{ diagnosis: { cause: "data" } }, "poisoned-data"],
  [{ diagnosis: { cause: "operation" } }, "bug"],
  [excused(failed("a"), failed("a")), "blameless"],
  [excused(failed("a"), failed("b")), "unproved"],
  [excused({ kind: "shadowEnded", judgement: "malformed" }), "unproved"],
  [excused({ kind: "answered", because: "withheld" }), "unproved"],
  [{ blamed: false }, "blameless"],
];

const request = (requestId: string, fields: object) => ({
  requestId,
  attempt: 1,
  operation: "pay",
  title: "Pay",
  host: "127.9.0.7",
  reason: "acceptance-test",
  check: "sum",
  class: "malformed",
  severity: "low",
  detail: {},
  payload: "\\x7b7d",
  at,
  state: "new",
  held: false,
  notes: [],
  ...fields,
});
const waiting = (requestId: string, ...notes: object[]) =>
  request(requestId, { state: "waiting-second", releaseRequestedBy: "ada", notes });
const setting = (key: string, value: unknown) => ({ key, value, updatedBy: "repairs", updatedAt: at });
const ASKED = { at, by: "ada", text: "asks for release: honest" };
const ASK = { id: "release-1", rerun: true, count: 2 };
const INCIDENT = { headline: { title: "Down" }, severity: "warning", subjects: ["node-1"] };
const PLAN = { selected: ["a"], plan: { overlay: "\u0000 \\ \ud800" } };
const NEWER_PLAN = { ...PLAN, kept: ["b"], start: "9.0" };

const ROWS = {
  QuarantinedRequest: [
    ...EVIDENCE.map(([evidence], index) => request(`e${10 + index}`, { detail: { evidence } })),
    request("r1", { reason: "rule" }),
    request("r2", { finding: "violation", payloadKey: "of the whole payload" }),
    waiting("w1", { ...ASKED, text: "asks for release: declined" }, ASKED, { text: "a comment" }),
    waiting("w2"),
    waiting("w3", { ...ASKED, ask: ASK }),
  ],
  Signature: [
    { id: "learned-0", operation: "pay", pattern: {}, mode: "shadow", requestId: "e10", hits: 0, shadowHits: 0 },
  ].map((row) => ({ ...row, createdBy: "regulator", createdAt: at })),
  IncidentGroup: [INCIDENT, { ...INCIDENT, findings: [], occurrences: 4 }].map((state, id) => ({
    id,
    state,
    openedAt: at,
  })),
  ClusterSetting: [
    setting(
      "repairs",
      [1, 2, 3].map((id) => ({ id, from: id < 3 ? `${id}.0` : null })),
    ),
    ...[PLAN, NEWER_PLAN, PLAN].map((plan, index) => setting(`document:repair.${index + 1}`, JSON.stringify(plan))),
  ],
};

let url: string;
const read = (table: string, where = "true") => query(url, `SELECT * FROM "${table}" WHERE ${where} ORDER BY 1`);

beforeAll(async () => {
  url = await postgres.emptyDatabase();
  const directory = migrationsDirectory("manager");
  await migrateDeploy(
    url,
    directory,
    readdirSync(directory).filter((name) => name < "20270105"),
  );
  for (const [table, rows] of Object.entries(ROWS))
    await query(url, `INSERT INTO "${table}" SELECT * FROM jsonb_populate_recordset(NULL::"${table}", $1)`, [
      JSON.stringify(rows),
    ]);
  await migrateDeploy(url, directory);
}, startTimeoutMs);

test("quarantined requests get a finding and a payload key, unless they have them", async () => {
  const payloadKey = payloadKeyOf("pay", "{}");
  expect(await read("QuarantinedRequest", "state = 'new'")).toMatchObject([
    ...EVIDENCE.map(([, finding, signatureGroup = null]) => ({ finding, signatureGroup, payloadKey })),
    { finding: "rule" },
    { finding: "violation", payloadKey: "of the whole payload" },
  ]);
});

test("a release that awaits approval runs its request only if that was recorded", async () => {
  const unblocks = (id: string) => ({ id, rerun: false, count: 1 });
  expect((await read("QuarantinedRequest", "state <> 'new'")).map(({ notes }) => notes)).toEqual([
    [
      { ...ASKED, text: "asks for release: declined" },
      { ...ASKED, ask: unblocks("release-w1") },
      { text: "a comment" },
    ],
    [{ ...ASKED, text: "asks for release: ", ask: unblocks("release-w2") }],
    [{ ...ASKED, ask: ASK }],
  ]);
});

test("an incident without findings gets its headline as one", async () => {
  expect((await read("IncidentGroup")).map(({ state }) => state)).toEqual([
    { ...INCIDENT, findings: [INCIDENT], occurrences: 1 },
    { ...INCIDENT, findings: [], occurrences: 4 },
  ]);
});

test("a repair's plan gets its start, and keeps every value", async () => {
  const plans = await read("ClusterSetting", "key LIKE 'document:%'");
  expect(plans.map(({ value }) => JSON.parse(value))).toEqual([
    { ...PLAN, kept: [], start: "1.0" },
    NEWER_PLAN,
    { ...PLAN, kept: [] },
  ]);
});
