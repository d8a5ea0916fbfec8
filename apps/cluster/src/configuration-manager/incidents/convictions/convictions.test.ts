import type { ManagerStore } from "@redoubt/database";
import type { FeedFact, RegulatorFact } from "@redoubt/shared";
import { beforeEach, describe, expect, it } from "vitest";
import type { Actor } from "../../api/actor.ts";
import type { PlacementAnswer } from "../../links/state-link.ts";
import { DisruptionGate } from "../../membership/disruption-gate.ts";
import type { PlacedServer } from "../../membership/orders.ts";
import type { ServerView } from "../../membership/views.ts";
import { TestJobs } from "../../testing/test-jobs.test-support.ts";
import { memoryOver } from "../../testing/memory.test-support.ts";
import { Convictions } from "./convictions.ts";
import type { ConvictionParts } from "./parts.ts";

const ada: Actor = { name: "ada@example.org", role: "admin", via: "console" };
const namesOf = (component: string): string[] => [1, 2, 3].map((number) => `${component}-${number}`);
const REPLICAS = namesOf("state-replica");
const [FIRST, SECOND, LIAR] = REPLICAS as [string, string, string];
const TESTER = "acceptance-test-server-1";
const componentOf = (server: string) => server.slice(0, -2) as "state-replica";

let views: ServerView[];
let journals: Record<string, string>;
let rebuilds: Map<string, string | undefined>;
let captured: string[];
let replaced: string[];
let drained: Set<string>;
let timeline: string[];
let events: FeedFact[];
let settings: Map<string, unknown>;
let agentVersion: number;
let now: number;
let stored: string;
let jobs: TestJobs;
let convictions: Convictions;

const view = (name: string): ServerView => views.find(({ server }) => server === name) as ServerView;

/** A manager that has only what its predecessor wrote. */
function startManager(): void {
  const value = JSON.parse(stored);
  const store = { settings: { set: async (key: string, to: unknown) => settings.set(key, to) } };
  const group = () => ({ epoch: 1, settledEpoch: 1, faultsTolerated: 1, members: Object.keys(journals), journals });
  jobs = new TestJobs(undefined, { now: () => now });
  const parts: Omit<ConvictionParts, "gate"> = {
    memory: {
      ...memoryOver(value),
      write: () => {
        stored = JSON.stringify(value);
        return true;
      },
    },
    database: { answering: (work) => work(store as unknown as ManagerStore) },
    feed: {
      record: async (...facts) => {
        events.push(...facts);
        return [];
      },
    },
    incidents: {
      report: async ({ text }) => void timeline.push(text),
      close: async (_, text) => void timeline.push(`closed: ${text}`),
    },
    registry: {
      server: view,
      of: (component) => views.filter((each) => each.component === component),
      node: () => ({ state: "up", membershipVersion: agentVersion }) as never,
    },
    membership: {
      version: 1,
      find: (server) => view(server) as unknown as PlacedServer,
      nodeOf: () => "node-1",
      replace: (server) => replaced.push(server) > 0,
      orderRebuild: (server, id) => void rebuilds.set(server, id),
    },
    regulator: {
      configure: () => undefined,
      drain: (servers) => {
        for (const server of servers) drained.add(server);
      },
      endDrain: (servers) => {
        for (const server of servers) drained.delete(server);
      },
    },
    isolation: {
      hasArchive: () => true,
      capture: (server) => {
        if (!captured.includes(server)) captured.push(server);
      },
    },
    state: { placement: async () => [group()] as unknown as PlacementAnswer },
    jobs,
    restartProblem: async () => undefined,
  };
  const cluster = { settings: { acceptanceFaultsTolerated: "1" } };
  const degrees = () => ({ changeTo: () => undefined, surge: { serversOf: () => [] } });
  convictions = new Convictions({ ...parts, gate: new DisruptionGate({ ...parts, cluster, degrees }) });
  convictions.open({ settings: settings as never });
}

function setProcess(server: string, incarnation: string, rebuilt?: string): void {
  const report = { state: "running", incarnation: `1.${incarnation}`, rebuilt };
  const process = { state: "up", incarnation: "1", report, health: { ...report, role: "primary", counters: {} } };
  views = views.filter((each) => each.server !== server);
  views.push({ server, component: componentOf(server), ...process } as unknown as ServerView);
}

beforeEach(() => {
  [views, captured, replaced, timeline, events] = [[], [], [], [], []];
  [rebuilds, drained, settings] = [new Map(), new Set(), new Map()];
  [agentVersion, now, stored] = [1, 1e12, "{}"];
  for (const server of ["state-replica", "state-master", "acceptance-test-server", "execution-server"].flatMap(namesOf))
    setProcess(server, "first");
  journals = Object.fromEntries(REPLICAS.map((server) => [server, "old"]));
  startManager();
});

async function accuse(server: string, generation = 0, executionServer?: number): Promise<void> {
  const alternative = executionServer && { server: `execution-server-${executionServer}`, incarnation: "1.first" };
  const accusation = { generation, ...(alternative && { alternative }) };
  const fact = { server, component: componentOf(server), act: "false-verdict", detail: "it lied", accusation };
  convictions.take(fact as unknown as Extract<RegulatorFact, { kind: "misbehaviour" }>);
  await jobs.step();
}

/** The agent starts the next process, and the masters admit it. */
async function comeBack(server: string): Promise<void> {
  const rebuild = rebuilds.get(server);
  setProcess(server, `after ${now++}`, rebuild);
  await jobs.step();
  if (rebuild) journals[server] = rebuild;
  await jobs.step();
  captured = [];
}

const latest = () => convictions.list().convictions[0];

describe("a replica that is proved to lie", () => {
  it("is archived once its agent has the rebuild order, and is replaced only with a new journal", async () => {
    agentVersion = 0;
    await accuse(LIAR);
    expect([rebuilds.get(LIAR), captured]).toEqual([latest()?.convictionId, []]);
    agentVersion = 1;
    await jobs.step();
    expect(captured).toEqual([LIAR]);
    setProcess(LIAR, "second", rebuilds.get(LIAR));
    for (let count = 0; count < 3; count++) await jobs.step();
    expect(latest()?.state).toBe("rejoining");
    journals[LIAR] = "new";
    await jobs.step();
    expect([latest()?.state, rebuilds.get(LIAR), convictions.findings]).toEqual(["replaced", undefined, []]);
    await expect.poll(() => timeline.at(-1)).toMatch(/^closed: rebuilt .* in the archive state-replica-3-/);
    expect(events).toMatchObject([{ state: "isolating" }, { state: "rejoining" }, { state: "replaced" }]);
  });

  it("is replaced although every step is taken by another manager", async () => {
    await accuse(LIAR);
    startManager();
    setProcess(LIAR, "second", rebuilds.get(LIAR));
    await jobs.step();
    startManager();
    journals[LIAR] = "new";
    await jobs.step();
    startManager();
    await accuse(LIAR);
    expect(convictions.list().convictions).toMatchObject([{ state: "replaced" }]);
  });

  it("is not reported as rebuilt if its journal was kept", async () => {
    await accuse(LIAR);
    setProcess(LIAR, "second");
    for (let count = 0; count < 2; count++) await jobs.step();
    expect(latest()).toMatchObject({ state: "rejoining", detail: expect.stringContaining("could not be emptied") });
    await convictions.replace(LIAR, ada);
    await comeBack(LIAR);
    expect(latest()?.state).toBe("replaced");
  });

  it("waits while another replica is down, even on request, and the incident says why", async () => {
    view(FIRST).state = "down";
    await accuse(LIAR);
    await convictions.replace(LIAR, ada);
    expect([captured, rebuilds.get(LIAR)]).toEqual([[], undefined]);
    await expect
      .poll(() => timeline)
      .toEqual([`replacement is waiting: 1 other state-replica is ready, and 2 must be: ${FIRST} does not respond`]);
    view(FIRST).state = "up";
    await jobs.step();
    expect(captured).toEqual([LIAR]);
  });

  it("gives way if another replica fails before it is frozen", async () => {
    agentVersion = 0;
    await accuse(LIAR);
    [agentVersion, view(FIRST).state] = [1, "down"];
    await jobs.step();
    expect([latest()?.state, captured, rebuilds.get(LIAR)]).toEqual(["waiting", [], undefined]);
  });

  it("keeps its data while more than t replicas are convicted", async () => {
    await convictions.setAutomatic(false, ada);
    await accuse(LIAR);
    await accuse(SECOND);
    await convictions.setAutomatic(true, ada);
    await jobs.step();
    expect([captured, latest()?.detail]).toEqual([
      [],
      expect.stringContaining("too few replicas that are not convicted"),
    ]);
  });

  it("is replaced three times a day at most", async () => {
    for (const generation of [0, 1, 2]) {
      await accuse(LIAR, generation);
      await comeBack(LIAR);
    }
    await accuse(LIAR, 3);
    expect([captured, latest()?.detail]).toEqual([[], expect.stringContaining("3 times within 24 hours")]);
    now += 24 * 3_600_000;
    await jobs.step();
    expect(captured).toEqual([LIAR]);
  });
});

it("replaces one server at a time, and an acceptance test server only while a+1 others are up", async () => {
  await accuse(LIAR);
  await accuse(TESTER);
  expect([captured, latest()?.detail]).toEqual([
    [LIAR],
    expect.stringContaining(`the replacement of ${LIAR} goes first`),
  ]);
  view("acceptance-test-server-2").state = "down";
  await comeBack(LIAR);
  expect(latest()?.detail).toContain("and 2 must be");
  view("acceptance-test-server-2").state = "up";
  await jobs.step();
  expect([captured, rebuilds.get(TESTER)]).toEqual([[TESTER], undefined]);
  await comeBack(TESTER);
  expect(latest()?.state).toBe("replaced");
});

it("leaves the decision to an administrator while switched off, also under the next manager", async () => {
  await convictions.setAutomatic(false, ada);
  await accuse(LIAR);
  startManager();
  await jobs.step();
  expect(captured).toEqual([]);
  expect(convictions.findings).toMatchObject([{ level: "degraded", detail: expect.stringContaining("is off") }]);
  await convictions.dismiss(LIAR, ada);
  await expect(convictions.replace(LIAR, ada)).rejects.toMatchObject({ code: "not-found" });
  await accuse(LIAR, 1);
  await convictions.replace(LIAR, ada);
  expect(captured).toEqual([LIAR]);
});

describe("misbehaviour that an execution server may have caused", () => {
  it("convicts nobody with one or two of them, and replaces those processes after a drain", async () => {
    for (const executionServer of [1, 1, 1, 2, 2]) await accuse(LIAR, 0, executionServer);
    expect([latest(), [...drained]]).toEqual([undefined, ["execution-server-1", "execution-server-2"]]);
    now += 10 * 60_000;
    await jobs.step();
    expect([[...drained], replaced]).toEqual([[], ["execution-server-1", "execution-server-2"]]);
    await accuse(LIAR, 0, 3);
    expect(latest()).toBeUndefined();
  });

  it("leaves a process alone that has started meanwhile, and never drains the last one", async () => {
    for (const executionServer of [1, 2, 3]) await accuse(LIAR, 0, executionServer);
    expect([...drained]).toEqual(["execution-server-1", "execution-server-2"]);
    setProcess("execution-server-2", "second");
    now += 1_000;
    await jobs.step();
    expect([[...drained], replaced]).toEqual([[], ["execution-server-1", "execution-server-3"]]);
  });

  it("gets the process replaced with three, once a day, and never its journal", async () => {
    for (const executionServer of [1, 2, 3]) await accuse(LIAR, 0, executionServer);
    expect([captured, rebuilds.get(LIAR)]).toEqual([[LIAR], undefined]);
    await comeBack(LIAR);
    expect(latest()).toMatchObject({ state: "replaced", proved: false });
    for (const executionServer of [1, 2, 3]) await accuse(LIAR, 1, executionServer);
    expect([captured, latest()?.state]).toEqual([[], "waiting"]);
    await accuse(LIAR, 1);
    expect([captured, rebuilds.get(LIAR)]).toEqual([[LIAR], latest()?.convictionId]);
  });
});
