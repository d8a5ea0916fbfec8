import { afterEach, expect, test } from "vitest";
import { temporaryDirectory } from "../../../adapters/testing/temporary-directory.ts";
import type { Manager } from "../../manager.ts";
import { Resources } from "./resources.ts";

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
    database: {},
  } as unknown as Manager);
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
