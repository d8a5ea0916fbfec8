import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { pino } from "pino";
import { beforeEach, expect, test } from "vitest";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
import type { DrillLeft } from "../../storage/drill-record.ts";
import { memoryOver } from "../../testing/memory.test-support.ts";
import { readMessages, appendMessage } from "./drill-ledger.ts";
import { DrillRuns, type DrillRunsParts, type DrillTools } from "./drill-runs.ts";

const LEFT: DrillLeft = {
  drillId: "7d3f",
  drill: "F5",
  node: "node-1",
  startedAt: "2026-11-02T10:00:00.000Z",
  touched: ["execution-server-2"],
  drained: ["execution-server-1"],
  clients: ["drill-f5-x"],
  degrees: { "traffic-regulator": 1, "state-replica": 3 },
  isDeployed: true,
};

const RESULT = {
  drill: "F5",
  title: "crash of the manager's primary",
  detected: false,
  by: "administrators were answered again",
  evidence: null,
  detectedInMs: null,
  containedInMs: 900,
  wrongReplyReleased: 0,
  bystandersHarmed: 0,
  requests: 40,
  verdict: "survived",
} as const;

let data: string;
let done: string[];
const memory: DrillRunsParts["memory"] = memoryOver({});
beforeEach(() => {
  data = testFolder();
  mkdirSync(join(data, "drills"));
  done = [];
});

/** The successor of the manager that started the run. The drill's process has exited. */
function nextManager(): DrillRuns {
  const tools: Partial<DrillTools> = {
    replaceServer: (server, entry) => done.push(`${server} runs ${entry ?? "the honest program"}`) > 0,
    endDrain: (servers) => void done.push(`${servers.join()} may work`),
    revokeClient: async (client) => void done.push(`${client} is revoked`),
    rollBack: async () => void done.push("the version before is back"),
    wantedOf: (component) => (component === "state-replica" ? 3 : 2),
    wantServers: async (component, count) => void done.push(`${count} of ${component}`),
  };
  const parts: Partial<DrillRunsParts> = {
    isAllowed: () => true,
    assignment: { data, clientUrl: "", portBase: 0, hasSeveralHosts: false },
    log: pino({ level: "silent" }),
    memory,
    follow: async ({ drillId }) => ({ isAlive: false, messages: readMessages(data, drillId) }),
    tools: tools as DrillTools,
  };
  return new DrillRuns(parts as DrillRunsParts);
}

test("the next manager reads the results of a drill that killed its predecessor, and cleans up", async () => {
  memory.value.drill = LEFT;
  appendMessage(data, LEFT.drillId, { kind: "result", result: RESULT });
  appendMessage(data, LEFT.drillId, { kind: "done" });
  const runs = nextManager();
  expect(runs.result(LEFT.drillId)).toMatchObject({ state: "running", drill: "F5" });
  await runs.resume();
  expect(runs.result(LEFT.drillId)).toMatchObject({ state: "done", results: [RESULT], error: null });
  expect(done).toEqual([
    "execution-server-1 may work",
    "execution-server-2 runs the honest program",
    "drill-f5-x is revoked",
    "the version before is back",
    "1 of traffic-regulator",
  ]);
  expect(memory.value.drill).toBeUndefined();
});

test("a run whose process died with the manager fails, and is still cleaned up", async () => {
  memory.value.drill = { ...LEFT, isDeployed: false, degrees: {} };
  const runs = nextManager();
  await runs.resume();
  expect(runs.result(LEFT.drillId)).toMatchObject({ state: "failed", error: expect.stringContaining("replaced") });
  expect(done).toHaveLength(3);
});
