import { once } from "node:events";
import { SERVER_COMPONENTS } from "@redoubt/shared";
import { describe, expect, it, onTestFinished } from "vitest";
import { useScratch } from "../../../adapters/testing/scratch.test-support.ts";
import { MemoryFile } from "../../storage/memory.ts";
import { InstantCluster, wanted } from "../../testing/instant-cluster.test-support.ts";
import { TestJobs } from "../../testing/test-jobs.test-support.ts";
import { Degrees } from "./degrees.ts";

const ada = { name: "ada", role: "admin", via: "local" } as const;
const scratch = useScratch();

type Component = keyof typeof wanted;
type Row = { id: string; component: string; state: string; toCount: number; startedAt: Date | null };

class World extends InstantCluster {
  readonly counts: Record<string, number>;
  readonly plans: Row[] = [];
  /** Who set each degree last. */
  readonly deciders: Record<string, object> = {};
  /** What every change waits for. */
  wait: string | undefined;
  isDatabaseDown = false;
  jobs!: TestJobs;
  degrees!: Degrees;

  constructor(counts: Partial<typeof wanted>) {
    super();
    onTestFinished(() => this.jobs.close());
    this.counts = { ...wanted, ...counts };
  }

  get #store() {
    const { counts, plans, deciders } = this;
    const plan = (id: string) => plans.find((row) => row.id === id);
    return {
      list: () =>
        SERVER_COMPONENTS.map((component) => ({ ...deciders[component], component, wanted: counts[component] ?? 0 })),
      get: () => ({ version: 0 }),
      change: (component: string, _version: number, decision: { wanted: number }) =>
        Object.assign(counts, { [component]: decision.wanted }),
      addPlan: (row: Row) => plans[plans.push({ ...row, state: "planned", startedAt: null }) - 1],
      plan,
      lastApplied: () => plans.findLast(({ startedAt }) => startedAt !== null),
      runningPlans: () => plans.filter(({ state }) => state === "running"),
      changePlan: (id: string, _from: string[], change: object) => Object.assign(plan(id) ?? {}, change),
      apply: (row: Row, decision: object) => {
        if (this.isDatabaseDown) throw new Error("the database is down");
        counts[row.component] = row.toCount;
        deciders[row.component] = decision;
        return { ok: true, value: Object.assign(row, { state: "running", startedAt: new Date() }) };
      },
    };
  }

  /** A job that waits is woken only by its end. */
  async #untilWoken(signal: AbortSignal): Promise<void> {
    if (this.wait !== undefined && !signal.aborted) await once(signal, "abort");
    signal.throwIfAborted();
  }

  async startManager(): Promise<this> {
    this.jobs?.close();
    const memory = new MemoryFile(scratch.path);
    this.jobs = new TestJobs(memory, { sleep: (_ms, signal) => this.#untilWoken(signal) });
    const parts = this.partsOver(memory);
    if (!this.membership.isPlaced) for (const name of ["b", "c"]) this.join(name);
    const degrees = this.#store;
    const call = async (work: (store: object) => unknown) => work({ degrees });
    const admission = { ...parts.admission, waitsFor: async () => this.wait };
    const database = { answering: call, persistently: call };
    this.degrees = new Degrees({ ...parts, admission, database, jobs: this.jobs } as never);
    await this.degrees.open({ degrees: degrees.list() as never, plansRunning: degrees.runningPlans().length });
    return this;
  }

  plan(component: Component, target: number) {
    return this.degrees.plan({ component, unit: "count", target }, ada);
  }

  async change(component: Component, target: number): Promise<string> {
    return (await this.degrees.apply(await this.plan(component, target), ada)).changeId;
  }

  /** Starts to grow, and leaves the change waiting with its new servers placed. */
  async beginGrowth(component: Component, target: number): Promise<string> {
    this.wait = "copying";
    const changeId = await this.change(component, target);
    void this.jobs.step();
    await expect.poll(() => this.numbers(component).length).toBe(target);
    return changeId;
  }

  async finish(): Promise<void> {
    this.wait = undefined;
    await this.jobs.step();
  }

  numbers(component: Component): number[] {
    return this.membership.of(component).map(({ server }) => Number(server.at(-1)));
  }

  get states(): string[] {
    return this.jobs.of(["degree-change"]).map(({ stored }) => stored.state);
  }
}

it("previews what it would plan, and saves nothing", async () => {
  const world = await new World({}).startManager();
  const preview = await world.degrees.preview({ component: "state-replica", unit: "faults", target: 2 });
  expect(world.plans).toEqual([]);
  expect(await world.plan("state-replica", 5)).toMatchObject(preview);
});

it("expects a growing group to tolerate only as many faults as before", async () => {
  const world = await new World({}).startManager();
  await world.beginGrowth("state-replica", 5);
  expect(world.degrees.faultsToleratedMeanwhile("state-replica")).toBe(1);
  await (await world.startManager()).finish();
  expect(world.degrees.faultsToleratedMeanwhile("state-replica")).toBe(2);
});

it("names the servers that a change adds or removes, only while it runs", async () => {
  const world = await new World({}).startManager();
  const changes = () =>
    [3, 4, 5].map((number) =>
      world.degrees.changeTo({ component: "state-replica", server: `state-replica-${number}` }),
    );
  await world.beginGrowth("state-replica", 5);
  expect(changes()).toEqual([undefined, "joining", "joining"]);
  await world.startManager();
  expect(changes()).toEqual([undefined, "joining", "joining"]);
  await world.finish();
  expect(changes()).toEqual([undefined, undefined, undefined]);
  await world.change("state-replica", 3);
  expect(changes().filter((change) => change === "leaving")).toHaveLength(2);
});

describe("a group that shrinks", () => {
  it("waits, and says so, if a server that is to stay fails after the plan was applied", async () => {
    const world = await new World({ "state-replica": 5 }).startManager();
    const plan = await world.plan("state-replica", 3);
    await world.degrees.apply(plan, ada);
    const staying = world.membership
      .of("state-replica")
      .find(({ server }) => !plan.steps.some((step) => step.server === server));
    world.unready.add(staying?.server ?? "");
    world.wait = "nothing";
    void world.jobs.step();
    const detail = expect.stringContaining(`3 must be: ${staying?.server} does not respond`);
    await expect.poll(() => world.jobs.actions[0]?.wait).toMatchObject({ state: "blocked", detail });
  });

  it.each([
    ["state-replica", [2, 4], [1, 3, 5]],
    ["state-master", [1, 2], [3, 4, 5]],
    ["execution-server", [1, 3], [2, 4]],
    ["traffic-regulator", [1], [2, 3]],
    ["configuration-manager", [2], [1, 3]],
  ] as const)("keeps the %ss that are up, also under a new manager", async (name, dead, left) => {
    const size = dead.length + left.length;
    const world = await new World({ [name]: size }).startManager();
    for (const number of dead) world.membership.end(`${name}-${number}`, "stopped");
    await world.change(name, left.length);
    await world.degrees.place();
    expect(world.numbers(name), "nothing is removed before it has left its group").toHaveLength(size);
    await world.startManager();
    await world.finish();
    expect([world.numbers(name), world.states]).toEqual([left, ["done"]]);
  });

  it("removes the previewed servers, unless one that was to stay has failed meanwhile", async () => {
    const world = await new World({ "state-replica": 5 }).startManager();
    world.unready.add("state-replica-2");
    const plan = await world.plan("state-replica", 3);
    const leaving = plan.steps.filter(({ action }) => action === "stop").map(({ server }) => server);
    world.unready.add("state-replica-3");
    await expect(world.degrees.apply(plan, ada)).rejects.toThrow("This plan keeps state-replica-3");
    expect([world.counts["state-replica"], world.states]).toEqual([5, []]);
    world.unready.clear();
    await world.degrees.apply(plan, ada);
    await world.finish();
    expect(leaving).toContain("state-replica-2");
    expect(leaving.filter((server) => world.membership.find(server))).toEqual([]);
  });

  it("keeps its surge servers, under the next manager too, without fetching their history", async () => {
    const world = await new World({ "state-replica": 3 }).startManager();
    await world.degrees.surge.begin("state-replica");
    await world.finish();
    await world.startManager();
    expect(world.degrees.surge.withoutHistory).toEqual(["state-replica-4", "state-replica-5"]);
  });

  it("loses its surge servers again, whatever their numbers", async () => {
    const world = await new World({ "state-replica": 5 }).startManager();
    for (const number of [1, 2]) world.membership.end(`state-replica-${number}`, "stopped");
    await world.change("state-replica", 3);
    await world.finish();
    await world.degrees.surge.begin("state-replica");
    await world.finish();
    await world.startManager();
    await world.degrees.surge.end("state-replica");
    await world.finish();
    expect(world.numbers("state-replica")).toEqual([3, 4, 5]);
  });
});

describe("stopping a change", () => {
  async function expectRefusal(world: World, changeId: string, refusal: RegExp): Promise<void> {
    const before = structuredClone([world.counts, world.numbers("state-replica")]);
    const [job] = world.jobs.of(["degree-change"]);
    await expect(world.degrees.stop(changeId, ada)).rejects.toThrow(refusal);
    await expect(world.jobs.cancel(job?.stored.id ?? "", ada, "")).rejects.toThrow(refusal);
    expect([world.counts, world.numbers("state-replica")]).toEqual(before);
    expect([world.states, job?.stored.cancelledBy]).toEqual([["running"], undefined]);
  }

  it("changes nothing if a replica that would stay is down", async () => {
    const world = await new World({}).startManager();
    const changeId = await world.beginGrowth("state-replica", 5);
    for (const number of [2, 4, 5]) world.unready.add(`state-replica-${number}`);
    await expectRefusal(world, changeId, /^The change goes on\. .*state-replica-2/);
  });

  it("changes nothing if the group had a single server", async () => {
    const world = await new World({ "state-replica": 1 }).startManager();
    await expectRefusal(world, await world.beginGrowth("state-replica", 3), /cannot return to a single server/);
  });

  it("changes nothing if the way back cannot be stored", async () => {
    const world = await new World({}).startManager();
    const changeId = await world.beginGrowth("state-replica", 5);
    world.isDatabaseDown = true;
    await expectRefusal(world, changeId, /database is down/);
  });

  it.each([
    ["removes the new replicas", [], [1, 2, 3]],
    ["keeps a new replica in place of a dead one", ["state-replica-2"], [1, 3, 5]],
  ])("%s", async (_what, dead, left) => {
    const world = await new World({}).startManager();
    const changeId = await world.beginGrowth("state-replica", 5);
    for (const server of dead) world.unready.add(server);
    expect((await world.degrees.stop(changeId, ada)).detail).toBe("ada stopped it; returning to 3 servers");
    await world.finish();
    expect([world.numbers("state-replica"), world.states]).toEqual([left, ["cancelled", "done"]]);
  });

  it("keeps the execution servers that are up", async () => {
    const world = await new World({}).startManager();
    world.unready.add("execution-server-4");
    await world.degrees.stop(await world.beginGrowth("execution-server", 5), ada);
    expect([world.numbers("execution-server"), world.counts["execution-server"]]).toEqual([[1, 2, 3, 5], 4]);
  });
});
