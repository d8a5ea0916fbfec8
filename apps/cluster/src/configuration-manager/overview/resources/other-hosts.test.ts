import { afterEach, expect, test } from "vitest";
import { temporaryDirectory } from "../../../adapters/testing/temporary-directory.ts";
import { type ResourceParts, Resources } from "./resources.ts";

const scratch = temporaryDirectory();
afterEach(() => scratch.remove());

test("a master on another host is judged by its reports, and not by the manager's own folder", async () => {
  const health = { counters: { databaseUp: 1, backlog: 0, appliedSlot: 5 } };
  const master = { server: "state-master-1", component: "state-master", node: "far", state: "up", since: 0, health };
  const { databases, disks } = new Resources({
    server: { environment: { data: scratch.path } },
    cluster: { portBase: 7400, startedAt: 0, degrees: {} },
    registry: { servers: [master], of: () => [master], server: () => master },
    nodes: { isHere: () => false },
    degrees: {},
    guards: { manager: {}, auth: {} },
    database: {},
  } as unknown as ResourceParts);
  let nowMs = 0;
  const problemAfter = async (seconds: number, eachSecond = (): unknown => undefined) => {
    for (let count = 0; count < seconds; count++) {
      eachSecond();
      nowMs += 1_000;
      await databases.poll(nowMs);
      await new Promise(setImmediate);
    }
    return databases.status.find(({ name }) => name === "master-1")?.problem;
  };
  const report = (appliedSlot: number) =>
    Object.assign(health, { counters: { databaseUp: 1, backlog: 3, appliedSlot } });
  expect(await problemAfter(30)).toBeNull();
  expect(await problemAfter(30, () => report(nowMs))).toBeNull();
  expect(await problemAfter(30)).toContain("none is stored");
  await disks.check();
  expect(disks.status.flatMap(({ servers }) => servers)).toEqual([]);
});

test("another host with little free space gets one warning, until it has clearly more again", async () => {
  const GIB = 1024 ** 3;
  const disk = { usedBytes: 45 * GIB, freeBytes: 0 };
  const nodes = [
    { name: "here", address: "10.0.0.1", disk },
    { name: "far-1", address: "10.0.0.2", disk },
    { name: "far-2", address: "10.0.0.2", disk },
    { name: "silent", address: "10.0.0.3" },
  ];
  const { reportedDisks } = new Resources({
    server: { environment: { data: scratch.path } },
    cluster: { portBase: 7400 },
    registry: { nodes },
    nodes: { isHere: (name: string) => name === "here" },
  } as unknown as ResourceParts);
  const warningsAt = async (freeGib: number) => {
    Object.assign(disk, { usedBytes: (50 - freeGib) * GIB, freeBytes: freeGib * GIB });
    await reportedDisks.poll();
    return reportedDisks.findings.map(({ title, detail }) => `${title}: ${detail}`);
  };
  expect(await warningsAt(5.5)).toEqual([]);
  expect(await warningsAt(4)).toEqual(["The disk of far-1 is nearly full: 4.0 GiB of 50.0 GiB free"]);
  expect(await warningsAt(5.5)).toHaveLength(1);
  expect(await warningsAt(7)).toEqual([]);
});
