import { degreeStatus, placeServers, planDegreeChange } from "@redoubt/protocol";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import type { Actor } from "../../api/actor.ts";
import { DATABASE_START_MS, quietLog, startTestDatabase, type TestDatabase } from "../../testing/manager-database.ts";
import { DegreeAdvice, type DegreeAdviceParts } from "./degree-advice.ts";
import type { DegreeDetail } from "./types.ts";

const admin: Actor = { name: "ada", role: "admin", via: "console" };
const component = "state-replica";

let records: TestDatabase;
let advice: DegreeAdvice;
let done: string[];
let wanted: number;
let decidedBy: DegreeDetail["decidedBy"];
let slots: number;

beforeAll(async () => {
  records = await startTestDatabase();
}, DATABASE_START_MS);
afterAll(() => records.stop(), DATABASE_START_MS);

beforeEach(async () => {
  done = [];
  wanted = 3;
  slots = 3;
  decidedBy = { kind: "file", name: "cluster.json", at: new Date(0).toISOString() };
  const store = await records.database.opened;
  await store.failures.forgetBefore(new Date(Date.now() + 3_600_000));
  await store.settings.set("degrees.automatic", {}, "test", new Date());
  advice = new DegreeAdvice({
    cluster: { profile: "optimized" },
    database: records.database,
    degrees: degrees(),
    incidents: {
      report: async ({ key, title }) => void done.push(`${key}: ${title}`),
      close: async () => undefined,
    },
    log: quietLog,
  });
  advice.start({
    append: async ({ action, reason }) => {
      done.push(`audit ${action}: ${reason}`);
      return { finish: async () => undefined };
    },
  });
  // This test triggers each evaluation itself.
  advice.close();
});

/** The manager's degrees for a cluster of three nodes. */
function degrees(): DegreeAdviceParts["degrees"] {
  const nodes = () => ["node-1", "node-2", "node-3"].map((name) => ({ name, slots }));
  const placement = () => {
    const placed = placeServers(nodes(), { [component]: wanted }, []);
    return placed.ok ? placed.value : [];
  };
  return {
    isChanging: false,
    surge: { has: () => false },
    details: async () => [
      {
        ...degreeStatus(component, wanted, wanted, { collocated: true }),
        component,
        adjustable: true,
        decidedBy,
      } as DegreeDetail,
    ],
    planningFor: (of, target) =>
      planDegreeChange({
        component: of,
        target,
        nodes: nodes(),
        wanted: { [component]: wanted },
        placement: placement(),
        live: wanted,
        collocated: true,
      }),
    plan: async ({ target }, { name }) => {
      done.push(`plan ${target} by ${name}`);
      return { planId: "p", version: "1" } as never;
    },
    apply: async ({ planId }) => {
      done.push(`apply ${planId}`);
      wanted = 5;
      return {} as never;
    },
  };
}

async function twoFail(): Promise<void> {
  const store = await records.database.opened;
  const now = Date.now();
  for (const number of [1, 2])
    await store.failures.count({
      subject: `state-replica-${number}`,
      component,
      node: `node-${number}`,
      cause: "signal SIGKILL",
      at: new Date(now - number),
    });
}

test("two simultaneous failures recommend tolerating two, but nothing changes without automatic scaling", async () => {
  await twoFail();
  await advice.evaluate();
  const [degree] = await advice.details();
  expect(degree).toMatchObject({ recommended: { faults: 2, servers: 5 }, automatic: null });
  expect(degree?.recommended?.sentence).toMatch(/^state-replica-1 and state-replica-2 failed within an hour on /);
  expect((await advice.statistics()).failures).toMatchObject([
    { component, node: "node-1", cause: "signal SIGKILL", count: 1 },
    { component, node: "node-2", cause: "signal SIGKILL", count: 1 },
  ]);
  expect(done).toEqual([]);
});

test("automatic scaling raises the degree once, audits it first, and never exceeds the limit", async () => {
  await twoFail();
  await advice.automate({ component, faultsMax: 1 }, admin);
  await advice.evaluate();
  expect(done).toEqual([]);
  await advice.automate({ component, faultsMax: 3 }, admin);
  await advice.evaluate();
  await advice.evaluate();
  expect(done).toEqual([
    "plan 2 by failure statistics",
    expect.stringMatching(/^audit degrees.applyPlan: .*: tolerate 2\.$/),
    "apply p",
  ]);
});

test("a later manual decision stands", async () => {
  await twoFail();
  await advice.automate({ component, faultsMax: 3 }, admin);
  decidedBy = { kind: "person", name: "ada", at: new Date(Date.now() + 1).toISOString() };
  await advice.evaluate();
  expect(done).toEqual([]);
});

test("missing slots are reported once as a need for additional nodes", async () => {
  slots = 1;
  await twoFail();
  await advice.automate({ component, faultsMax: 3 }, admin);
  await advice.evaluate();
  await advice.evaluate();
  expect(done).toEqual(["nodes-needed:state-replica: Additional nodes needed: no room for 2 state replicas"]);
});

test("a limit above the maximum is refused, naming the maximum", async () => {
  await expect(advice.automate({ component, faultsMax: 15 }, admin)).rejects.toThrow(
    /^state-replica: at most \d+ faults/,
  );
});
