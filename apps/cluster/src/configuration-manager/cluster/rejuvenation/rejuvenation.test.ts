import { expect, test } from "vitest";
import { z } from "zod";
import { processIncarnation } from "../../../runtime/incarnation.ts";
import { TestJobs } from "../../testing/test-jobs.test-support.ts";
import { done } from "../jobs/job.ts";
import { Rejuvenation, type RejuvenationParts } from "./rejuvenation.ts";

const HOUR_MS = 3_600_000;
const ada = { name: "ada", role: "admin", via: "local" } as const;
const [REGULATOR, REPLICA] = ["traffic-regulator-1", "state-replica-1"];

/** Servers restart at once, and agents when the test says so. The named processes are due by age. */
function clusterWith(...old: string[]) {
  let now = 1e12;
  const startOf = (name: string): number => now - (old.includes(name) ? 2 * HOUR_MS : 0);
  const reportOf = (startedAt: number) => ({ state: "running", incarnation: processIncarnation("a", startedAt, 1) });
  const nodes = ["node-1", "node-2", "node-3"].map((name) => ({ name, state: "up", pid: 1, startedAt: startOf(name) }));
  const servers = [REGULATOR, REPLICA].map((server) => {
    return { server, component: server.slice(0, -2), state: "up", report: reportOf(startOf(server)) };
  });
  const find = (name: string) => servers.find(({ server }) => server === name);
  const node = (name: string) => nodes.find((each) => each.name === name);
  const set = (name: string, fields: object) => Object.assign(find(name) ?? node(name) ?? {}, fields);
  const [replaced, problems, needed] = [[] as string[], new Map<string, string>(), new Map<string, string>()];
  const causes = new Map<string, string>();
  const jobs = new TestJobs(undefined, { now: () => now, monotonicMs: () => now });
  const rejuvenation = new Rejuvenation({
    jobs,
    cluster: { settings: { rejuvenationMs: HOUR_MS } },
    server: { environment: {}, log: { info: () => undefined }, send: (name: string) => replaced.push(name) },
    restartProblem: async ({ name }: { name: string }) => problems.get(name),
    registry: { servers, server: find, nodes, node, of: () => [] },
    membership: { find, replace: (name: string) => replaced.push(name) && set(name, { report: reportOf(now) }) },
    degrees: { statusOf: () => ({ faultsToleratedNow: 2, faultsToleratedByDesign: 2 }), surge: { has: () => false } },
    gate: {
      causeOf: (name: string) => causes.get(name),
      obstacleTo: ([name = ""]: string[]) =>
        needed.has(name) ? { state: "blocked", detail: needed.get(name) } : undefined,
    },
    memory: { value: {}, changed: () => undefined },
  } as unknown as RejuvenationParts);
  rejuvenation.jobs.open();
  const after = async (seconds: number): Promise<string[]> => {
    for (const end = now + 1_000 * seconds; now < end; now += 1_000) await jobs.step();
    return replaced;
  };
  return { rejuvenation, jobs, problems, needed, causes, set, after, last: () => jobs.of().at(-1)?.stored };
}

test("scheduled rejuvenation leaves a blocked server running, goes on with the others, and resumes after a repair", async () => {
  const { rejuvenation, problems, after } = clusterWith(REGULATOR, REPLICA);
  const problem = "the key does not match";
  problems.set(REGULATOR, problem);
  expect(await after(30)).toEqual([REPLICA]);
  expect(rejuvenation.blocked).toEqual([{ name: REGULATOR, problem }]);
  await expect(rejuvenation.ask([REGULATOR], ada)).rejects.toThrow(problem);
  problems.clear();
  expect([await after(15), rejuvenation.blocked]).toEqual([[REPLICA, REGULATOR], []]);
});

test.each([
  ["beforehand", 0],
  ["just after it was chosen", 1],
])("a server that is found to be needed %s keeps its process, and the round says why", async (_when, seconds) => {
  const { rejuvenation, jobs, needed, after } = clusterWith();
  await rejuvenation.ask([REPLICA], ada);
  await after(seconds);
  needed.set(REPLICA, "another one is down");
  const wait = { state: "blocked", detail: `${REPLICA}: another one is down` };
  expect([await after(5), jobs.actions[0]?.wait, rejuvenation.isRenewing(REPLICA)]).toEqual([[], wait, false]);
  needed.clear();
  expect(await after(5)).toEqual([REPLICA]);
});

/** Starts a backup, and returns the function that ends it. */
function startBackup(jobs: TestJobs) {
  const backups = jobs.define("backup", { schema: z.null(), step: async () => done(""), cancel: "no" });
  const job = backups.start({ title: "The backup", startedBy: "schedule", data: null });
  return () => job.report(done("verified"));
}

test("replicas and agents wait for a backup, and servers without state do not", async () => {
  const { rejuvenation, jobs, set, after } = clusterWith();
  const endBackup = startBackup(jobs);
  await rejuvenation.ask([REPLICA, REGULATOR, "node-1"], ada);
  expect(await after(600)).toEqual([REGULATOR]);
  expect(jobs.actions[0]?.wait.detail).toMatch(/^state-replica-1: the backup goes first/);
  endBackup();
  await after(5);
  set("node-1", { pid: 2 });
  expect(await after(5)).toEqual([REGULATOR, "node-1", REPLICA]);
});

test("a backup that never ends delays a scheduled restart by an hour", async () => {
  const { rejuvenation, jobs, after } = clusterWith(REPLICA, "node-2");
  startBackup(jobs);
  expect(await after(3_590)).toEqual([]);
  expect(rejuvenation.outlookOf({ server: REPLICA, startedAt: 0 }).now).toMatch(/the backup goes first/);
  expect(await after(30)).toEqual([expect.stringMatching(/^node-/)]);
});

test("a restart holds up other jobs until its own server is back, whatever fails meanwhile", async () => {
  const { rejuvenation, jobs, needed, causes, after, last } = clusterWith();
  causes.set(REPLICA, "is rejoining its group");
  await rejuvenation.ask([REPLICA], ada);
  await after(5);
  expect([last()?.detail, jobs.active("rejuvenation").length]).toEqual([expect.stringMatching(/is rejoining/), 1]);
  needed.set(REPLICA, "another one is down");
  causes.clear();
  await after(1);
  expect(last()?.state).toBe("done");
});

test("agents are replaced one at a time, each after the previous one is back", async () => {
  const { rejuvenation, set, after, last } = clusterWith();
  await rejuvenation.ask(["node-3", "node-1"], ada);
  expect([await after(5), rejuvenation.isRenewing("node-1")]).toEqual([["node-1"], true]);
  set("node-1", { pid: 2 });
  expect(await after(5)).toEqual(["node-1", "node-3"]);
  // The same PID, as in a container.
  set("node-3", { startedAt: 1e12 + 1 });
  await after(1);
  expect(last()).toMatchObject({ state: "done", detail: "2 processes were replaced" });
});

test("an old agent is not replaced while another is down, and fails the job if it does not come back", async () => {
  const { set, after, jobs } = clusterWith("node-2");
  set("node-3", { state: "down" });
  expect([await after(5), jobs.actions[0]?.wait.subject]).toEqual([[], "node-3"]);
  set("node-3", { state: "up" });
  expect(await after(5)).toEqual(["node-2"]);
  set("node-2", { state: "down" });
  await after(60);
  expect(jobs.of()[0]?.stored).toMatchObject({ state: "failed", detail: "no new agent has reported from node-2" });
});

test("a cancelled round finishes the process that it has begun, and leaves the others", async () => {
  const { rejuvenation, jobs, after, last } = clusterWith();
  await rejuvenation.ask([REGULATOR, REPLICA], ada);
  await after(1);
  await jobs.cancel(last()?.id ?? "", ada, "enough");
  expect([await after(10), last()?.state]).toEqual([[REGULATOR], "cancelled"]);
});
