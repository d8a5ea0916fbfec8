import { mkdirSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { ProcessRecord } from "../adapters/supervisor/index.ts";
import { type TemporaryDirectory, temporaryDirectory } from "../adapters/testing/temporary-directory.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import {
  announceRestart,
  awaitTurn,
  DEFERRAL_MAX_MS,
  endRestart,
  isRestartPlanned,
  PLAN_MAX_MS,
} from "./planned-restart.ts";

const KILLED = { name: "state-master-3", pid: 41 } as ProcessRecord;

let data: TemporaryDirectory;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["Date"] });
  data = temporaryDirectory();
  mkdirSync(dataLayout(data.path).run);
  announceRestart(data.path, [KILLED], [KILLED.name]);
});

afterEach(() => {
  vi.useRealTimers();
  data.remove();
});

describe("a planned restart", () => {
  it("covers the killed processes, and not a crash of their successors", () => {
    expect(isRestartPlanned(data.path, KILLED)).toBe(true);
    expect(isRestartPlanned(data.path, { ...KILLED, pid: 42 })).toBe(false);
    endRestart(data.path);
    expect(isRestartPlanned(data.path, KILLED)).toBe(false);
  });

  it("outlasts the replacement of the manager, and then expires", () => {
    vi.setSystemTime(Date.now() + PLAN_MAX_MS - 1);
    expect(isRestartPlanned(data.path, KILLED)).toBe(true);
    vi.setSystemTime(Date.now() + 1);
    expect(isRestartPlanned(data.path, KILLED)).toBe(false);
  });

  it.each([
    ["it ends", () => endRestart(data.path)],
    ["it expires, because the upgrade was killed", () => vi.setSystemTime(Date.now() + DEFERRAL_MAX_MS)],
    ["the clock is set back", () => vi.setSystemTime(Date.now() - DEFERRAL_MAX_MS)],
    ["its file is damaged", () => writeFileSync(dataLayout(data.path).plannedRestart, '{"at":')],
  ])("holds back only the deferred servers, until %s", async (_, end) => {
    const started: string[] = [];
    const start = (server: string) => awaitTurn(data.path, server).then(() => started.push(server));
    const deferred = start(KILLED.name);
    await start("state-master-1");
    expect(started).toEqual(["state-master-1"]);
    end();
    await deferred;
    expect(started).toEqual(["state-master-1", KILLED.name]);
  });
});
