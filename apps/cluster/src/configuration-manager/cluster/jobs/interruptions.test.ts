import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
import { emptyStore } from "../../application/erasure/clinic.test-support.ts";
import { type Boot, type Interruption, runInterrupted } from "../../testing/interruptions.test-support.ts";
import { DATABASE_START_MS, startTestDatabase, type TestDatabase } from "../../testing/manager-database.ts";
import {
  backup,
  erasure,
  historyCheck,
  indexBuild,
  indexVerification,
  release,
  repair,
} from "./data-jobs.test-support.ts";
import type { JobKind } from "./overlaps.ts";
import {
  degreeChange,
  rejuvenation,
  removal,
  replacement,
  rotation,
  settingsRollout,
} from "./server-jobs.test-support.ts";

vi.mock("../../application/history/judge.ts", async (original) => ({
  ...(await original<object>()),
  createJudge: () => ({
    judge: async (changes: unknown[]) => changes.map(() => ({ kind: "fail", check: "conserves", detail: "" })),
    close: async () => undefined,
  }),
}));

let database: TestDatabase;
beforeAll(async () => {
  database = await startTestDatabase();
}, DATABASE_START_MS);
afterAll(() => database.stop());

interface Scenario {
  readonly world: () => Boot | Promise<Boot>;
  /** How it may fail. Without this, it must succeed. */
  readonly failure?: RegExp;
  /** Release 0.2.0 stored nothing from which it could be adopted. */
  readonly isNew?: true;
}

const SCENARIOS: Record<JobKind, Record<string, Scenario>> = {
  "degree-change": {
    "that grows in stages": { world: () => degreeChange("state-replica", 7) },
    "that drains a server": { world: () => degreeChange("execution-server", 2) },
  },
  moves: { "off a node": { world: removal } },
  rejuvenation: { "of servers and an agent": { world: rejuvenation, isNew: true } },
  settings: { "for two servers": { world: settingsRollout } },
  replacement: { "of a replica": { world: () => replacement("state-replica-3") } },
  rotation: { "of access": { world: () => rotation(testFolder()) } },
  "index-build": { "over two types": { world: indexBuild } },
  "index-cleanup": {
    "after a build": { world: indexBuild },
    "after an upgrade": { world: () => indexBuild("stored pages"), isNew: true },
  },
  "index-verification": { "that finds a difference": { world: () => indexVerification(testFolder()), isNew: true } },
  repair: {
    "that is planned": { world: () => repair("plan"), failure: /Plan it again/ },
    "that is applied": { world: () => repair("apply") },
    "whose database is restored": { world: () => repair("restored"), failure: /for example .* restore/, isNew: true },
  },
  erasure: {
    "on request": { world: async () => erasure(await emptyStore(database), false), isNew: true },
    "that is due": { world: async () => erasure(await emptyStore(database), true), isNew: true },
  },
  check: { "of the history": { world: historyCheck, isNew: true } },
  review: { "of two requests": { world: release } },
  backup: { "on request": { world: () => backup(testFolder()) } },
  verification: { "of a backup": { world: () => backup(testFolder(), true), isNew: true } },
};

const all = Object.entries(SCENARIOS).flatMap(([kind, named]) =>
  Object.entries(named).map(([name, scenario]) => [kind as JobKind, name, scenario] as const),
);

test("a build from before an upgrade fails if it counts on pages that are not maintained any more", async () => {
  const { jobs, check } = await runInterrupted("index-build", indexBuild("outdated plan"), { at: 1_000_000 });
  expect(jobs).toMatchObject([{ state: "failed", detail: expect.stringContaining("Deploy it again") }]);
  await check();
});

describe.each(all)("%s %s", { timeout: 60_000 }, (kind, _name, { world, failure, isNew }) => {
  async function killAtEveryPoint(meanwhile: Omit<Interruption, "at">): Promise<void> {
    for (let at = 0; ; at++) {
      const { wasKilled, jobs, check } = await runInterrupted(kind, await world(), { at, ...meanwhile });
      const mayFail = ({ state, detail }: (typeof jobs)[0]) => wasKilled && state === "failed" && failure?.test(detail);
      expect(
        jobs.filter((job) => job.state !== "done" && !mayFail(job)),
        `killed at ${at}`,
      ).toEqual([]);
      if (!meanwhile.change) expect(jobs, `killed at ${at}`).not.toEqual([]);
      await check();
      if (!wasKilled) return expect(at).toBeGreaterThan(3);
    }
  }

  test("resumes or fails visibly, wherever the manager is killed", () => killAtEveryPoint({}));

  if (!isNew)
    test("is adopted at every point from a manager that stores no jobs", () =>
      killAtEveryPoint({ change: (memory) => delete memory.jobs }));
});
