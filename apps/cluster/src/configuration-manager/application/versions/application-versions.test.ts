import { dirname } from "node:path";
import type { FeedFact } from "@redoubt/shared";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { LoadedApplication } from "../../../applications/load-application.ts";
import { Bundles } from "../../../workers/testing.ts";
import type { PartOf } from "../../storage/memory-parts.ts";
import { ApplicationVersions } from "./application-versions.ts";
import { TestJobs } from "../../testing/test-jobs.test-support.ts";
import { memoryOver } from "../../testing/memory.test-support.ts";

const BUNDLE_MS = 60_000;
const actor = { name: "ada", role: "admin", via: "local" } as const;
const bundles = new Bundles();
let first: LoadedApplication;
let second: LoadedApplication;
let versions: ApplicationVersions;
const reported: FeedFact[] = [];
const memory = memoryOver<PartOf<"applications">>({});

beforeAll(async () => {
  first = await bundles.probe({});
  second = await bundles.probe({ version: 2 });
  versions = managerOf(first, memory);
}, BUNDLE_MS);

function managerOf(first: LoadedApplication, memory = memoryOver<PartOf<"applications">>({})): ApplicationVersions {
  const versions: ApplicationVersions = new ApplicationVersions({
    cluster: { application: first.hash, createdAt: 0, development: false },
    jobs: new TestJobs(),
    state: { askAny: async () => undefined },
    request: async () => undefined,
    folder: dirname(first.directory),
    history: () => expect.unreachable("the probe has no counters"),
    objects: () => expect.unreachable("the probe has one schema"),
    memory,
    database: { answering: async () => undefined as never },
    membership: { version: 1, applicationsChanged: () => undefined },
    registry: { node: () => undefined, nodes: [], servers: [] },
    // A regulator that activates the configured version immediately.
    regulator: {
      readLog: () => Promise.reject(new Error("no log")),
      configure() {
        const { choice } = memory.value.applications ?? {};
        if (choice)
          versions.take({
            kind: "applicationStatus",
            order: choice.order,
            current: choice.current,
            trial: null,
            breakers: [],
            inProgress: {},
            lastUsed: {},
          });
      },
    },
    feed: {
      record: async (...facts) => {
        reported.push(...facts);
        return [];
      },
    },
  });
  return versions;
}

afterAll(() => bundles.remove());

test("a candidate is announced apart from the deployed versions, and admits nothing", async () => {
  await expect(versions.loadCandidate(first.hash, actor)).rejects.toThrow("loaded already");
  await expect(versions.unloadCandidate(actor)).rejects.toThrow("No candidate");
  await versions.loadCandidate(second.hash, actor);
  expect(memory.value.applications).toEqual({ known: [first.hash], ready: [first.hash], candidate: second.hash });
  await versions.unloadCandidate(actor);
  expect(memory.value.applications).toEqual({ known: [first.hash], ready: [first.hash] });
  await versions.loadCandidate(second.hash, actor);
  expect(await versions.overview()).toMatchObject({ current: first.hash, candidate: { version: 2 } });
});

test("a version is deployed once, and can be rolled back in one step", async () => {
  await expect(versions.rollBack(undefined, actor)).rejects.toThrow("no previous version");
  const deployed = await versions.deploy({ hash: second.hash, trialRequests: 0 }, actor);
  expect(deployed).toMatchObject({ hash: second.hash, state: "current", deployedBy: "ada" });
  await expect(versions.deploy({ hash: second.hash, trialRequests: 0 }, actor)).rejects.toThrow(
    "must be greater than 2",
  );
  const { current, versions: shown, rollback } = await versions.overview();
  expect([current, versions.candidate]).toEqual([second.hash, undefined]);
  expect(shown.map(({ state }) => state)).toEqual(["current", "previous"]);
  expect(rollback).toMatchObject({ to: first.hash, possible: true });
  expect(await versions.rollBack(undefined, actor)).toMatchObject({ hash: first.hash, state: "current" });
  expect((await versions.overview()).rollback).toBeNull();
  expect((await versions.overview(second.hash)).rollback).toMatchObject({ to: second.hash, possible: true });
  expect(reported.map((fact) => fact.kind === "application.changed" && fact.action)).toEqual([
    "deployed",
    "rolled-back",
  ]);
});

test("a bundle that is missing on this node or was never deployed is refused", async () => {
  const unknown = "0".repeat(64);
  await expect(versions.check({ hash: unknown })).rejects.toThrow(`no intact bundle ${unknown}`);
  await expect(versions.rollBack(unknown, actor)).rejects.toThrow("this version was never deployed");
});

test("a version without a needed policy keeps serving, but returns only with consent", {
  timeout: BUNDLE_MS,
}, async () => {
  const served = (version: number, policy?: string) =>
    bundles.probe({ version, limits: 'allow: ["user"],', ...(policy && { policy }), hasUsers: true });
  const [old, forgotten, closed, open] = await Promise.all([
    served(1),
    served(2),
    served(3, "{ read: true }"),
    served(4, '"open"'),
  ]);
  const manager = managerOf(old);
  const deploy = ({ hash }: LoadedApplication, accept: string[] = []) =>
    manager.deploy({ hash, trialRequests: 0, accept, breaking: true }, actor);
  await expect(deploy(forgotten, ["policy:thing"])).rejects.toThrow('$policies: { thing: "open" }');
  expect((await manager.loadCandidate(forgotten.hash, actor)).problems).toMatchObject([{ isEdit: true }]);
  await deploy(closed);
  await expect(deploy(open, ["policy:other"])).rejects.toThrow("add --accept policy:thing");
  expect((await manager.overview()).rollback?.consents).toMatchObject([{ accept: "policy:thing" }]);
  await expect(manager.rollBack(undefined, actor)).rejects.toThrow("add --accept policy:thing");
  expect(manager.current).toBe(closed.hash);
  await deploy(open, ["policy:thing"]);
  await manager.rollBack(undefined, actor);
  await manager.rollBack(old.hash, actor, ["policy:thing"]);
  expect(manager.current).toBe(old.hash);
});
