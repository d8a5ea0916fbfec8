import type { ServerOrder } from "@redoubt/shared";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { ProcessRecord, ProcessSupervisor } from "../adapters/supervisor/index.ts";
import { deferred } from "../adapters/testing/wait.ts";
import { MANAGER_RESTARTS } from "./planned-restart.ts";
import { ServerRunner } from "./server-runner.ts";

/** The manager certifies itself, so that nothing here waits for a certificate. */
const ORDER: ServerOrder = {
  server: "configuration-manager-1",
  component: "configuration-manager",
  port: 1,
  desired: "running",
  incarnation: "1",
  settings: {},
};

/** Fake processes. Their PIDs are above Linux's maximum, so no signal reaches a real process. */
const FIRST_PID = 2 ** 30;

let records: ProcessRecord[];
let runner: ServerRunner;

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date"] });
  records = [];
  const start = ({ name, command }: { name: string; command: string }): Promise<ProcessRecord> => {
    const startedAt = new Date().toISOString();
    const record = { name, command, pid: FIRST_PID + records.length, startedAt } as unknown as ProcessRecord;
    records.push(record);
    return Promise.resolve(record);
  };
  runner = new ServerRunner(ORDER, {
    supervisor: { start } as unknown as ProcessSupervisor,
    tlsFolder: () => "/nowhere",
    authorityPem: () => "",
    certify: () => Promise.reject(new Error("nobody asks")),
    environment: () => ({}),
    command: () => ["server"],
    separate: () => Promise.resolve(undefined),
    changed: () => undefined,
  });
  await runner.start();
});

afterEach(() => {
  vi.useRealTimers();
});

function end(): boolean {
  return runner.ended(records.at(-1) as ProcessRecord, { adopted: false, signal: "SIGKILL", exitCode: null });
}

/** Milliseconds until the next process starts. */
async function pauseMs(): Promise<number> {
  const before = records.length;
  for (let passed = 0; passed <= 10_000; passed += 10) {
    if (records.length > before) return passed;
    await vi.advanceTimersByTimeAsync(10);
  }
  throw new Error("no process was started");
}

describe("a server's next process", () => {
  it("starts with increasing back-off when the server keeps crashing", async () => {
    const pauses: number[] = [];
    for (let times = 0; times < 9; times++) {
      end();
      pauses.push(await pauseMs());
    }
    expect(pauses).toEqual([50, 100, 200, 400, 800, 1_600, 3_200, 5_000, 5_000]);
  });

  it("starts immediately, however often the manager shut down earlier ones", async () => {
    for (let times = 0; times < 9; times++) {
      runner.shutDown(runner.report.incarnation);
      end();
      expect(await pauseMs()).toBeLessThanOrEqual(10);
    }
    end();
    expect(await pauseMs()).toBe(50);
  });

  it("starts immediately, however often earlier ones were replaced", async () => {
    for (let times = 2; times < 9; times++) {
      void runner.follow({ ...ORDER, incarnation: String(times) });
      end();
      expect(await pauseMs()).toBeLessThanOrEqual(10);
    }
  });

  it("reports whether the previous exit was commanded or a failure", async () => {
    expect(end()).toBe(false);
    expect(runner.report.lastExit).not.toHaveProperty("isOrdered");
    await pauseMs();
    runner.shutDown(runner.report.incarnation);
    expect(end()).toBe(true);
    expect(runner.report.lastExit).toMatchObject({ cause: "signal SIGKILL", isOrdered: true });
    await pauseMs();
    void runner.follow({ ...ORDER, incarnation: "2" });
    end();
    expect(runner.report.lastExit).toMatchObject({ isOrdered: true });
    await pauseMs();
    end();
    expect(runner.report.lastExit).not.toHaveProperty("isOrdered");
  });

  it.each([
    ["configuration-manager", true],
    ["execution-server", false],
  ] as const)("of a %s that asks for a restart by its exit code has not failed: %s", async (component, isOrdered) => {
    await runner.follow({ ...ORDER, component });
    const exit = { adopted: false, signal: null, exitCode: MANAGER_RESTARTS };
    expect(runner.ended(records.at(-1) as ProcessRecord, exit)).toBe(isOrdered);
  });

  it("reports an unknown cause only if an adopted process exited by itself", async () => {
    const endAdopted = () =>
      runner.ended(records.at(-1) as ProcessRecord, { adopted: true, signal: null, exitCode: null });
    endAdopted();
    expect(runner.report.lastExit?.cause).toBe("cause unknown");
    await pauseMs();
    runner.shutDown(runner.report.incarnation);
    endAdopted();
    expect(runner.report.lastExit).toMatchObject({ cause: "stopped on purpose", isOrdered: true });
  });

  it("is not killed by a command for an earlier one", async () => {
    const { incarnation } = runner.report;
    end();
    await pauseMs();
    runner.shutDown(incarnation);
    end();
    expect(await pauseMs()).toBe(100);
  });
});

it("stops a process whose settings have changed", () => {
  void runner.follow({ ...ORDER, settings: { clientAddress: "127.0.0.1" } });
  end();
  expect(runner.report.lastExit?.isOrdered).toBe(true);
});

describe("an isolated server", () => {
  it("stays frozen until it is captured, despite other commands, and is then replaced immediately", async () => {
    const { incarnation } = runner.report;
    const [keeping, kept] = deferred();
    const isolated = runner.isolate(incarnation, () => keeping);
    expect(runner.report.state).toBe("isolated");
    runner.shutDown(incarnation);
    await runner.follow({ ...ORDER, incarnation: "2" });
    await runner.isolate(incarnation, () => Promise.reject(new Error("asked twice")));
    expect(runner.report.state).toBe("isolated");
    kept();
    await isolated;
    end();
    expect(await pauseMs()).toBeLessThanOrEqual(10);
    expect(runner.report.incarnation).toMatch(/^2\./);
  });

  it("is replaced even if the capture fails, and ignores a command for an earlier process", async () => {
    await runner.isolate("an earlier one", () => Promise.reject(new Error("asked for another")));
    expect(runner.report.state).toBe("running");
    const failed = runner.isolate(runner.report.incarnation, () => Promise.reject(new Error("no room")));
    await expect(failed).rejects.toThrow("no room");
    end();
    expect(await pauseMs()).toBeLessThanOrEqual(10);
  });
});
