import { mkdirSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { type TemporaryDirectory, temporaryDirectory } from "../adapters/testing/temporary-directory.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { announceRestart, awaitTurn, DEFERRAL_MAX_MS, endRestart } from "./planned-restart.ts";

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
