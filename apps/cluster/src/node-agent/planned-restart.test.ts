import { mkdirSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { type TemporaryDirectory, temporaryDirectory } from "../adapters/testing/temporary-directory.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { announceRestart, awaitTurn, DEFERRAL_MAX_MS, endRestart } from "./planned-restart.ts";
import { Supplies, type SupplyParts } from "./supplies.ts";

let data: TemporaryDirectory;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["Date"] });
  data = temporaryDirectory();
  mkdirSync(dataLayout(data.path).run);
  announceRestart(data.path);
});

afterEach(() => {
  vi.useRealTimers();
  data.remove();
});

describe("a planned restart", () => {
  it.each([
    ["it ends", () => endRestart(data.path)],
    ["it expires, because the upgrade was killed", () => vi.setSystemTime(Date.now() + DEFERRAL_MAX_MS)],
    ["the clock is set back", () => vi.setSystemTime(Date.now() - DEFERRAL_MAX_MS)],
    ["its file is damaged", () => writeFileSync(dataLayout(data.path).plannedRestart, '{"at":')],
  ])("holds back only the console, until %s", async (_, end) => {
    const started: string[] = [];
    const start = (server: string) => awaitTurn(data.path, server).then(() => started.push(server));
    const deferred = start("console");
    await start("state-master-1");
    expect(started).toEqual(["state-master-1"]);
    end();
    await deferred;
    expect(started).toEqual(["state-master-1", "console"]);
  });
});

it("a regulator waits for the manager's secrets, except after an upgrade's restart", async () => {
  const layout = dataLayout(data.path);
  endRestart(data.path);
  writeFileSync(layout.fetchedFiles, "[]");
  const server = { environment: { data: data.path }, layout, log: { warn: vi.fn() }, manager: undefined };
  const supplies = new Supplies({ server, host: { isJoined: true, hasOthers: true } } as unknown as SupplyParts);
  const order = { server: "traffic-regulator-1", component: "traffic-regulator", settings: {} } as never;
  await expect(supplies.prepare(order, () => false)).rejects.toThrow("no longer configured");
  announceRestart(data.path);
  await expect(supplies.prepare(order, () => false)).resolves.toBeUndefined();
});
