import { describe, expect, it, vi } from "vitest";
import { useScratch } from "../../../adapters/testing/scratch.test-support.ts";
import type { Actor } from "../../api/actor.ts";
import { MemoryFile } from "../../storage/memory.ts";
import { InstantCluster, wanted } from "../../testing/instant-cluster.test-support.ts";
import { TestJobs } from "../../testing/test-jobs.test-support.ts";
import { Moves } from "./moves.ts";

const ada: Actor = { name: "ada", role: "admin", via: "console" };
const scratch = useScratch();

class World extends InstantCluster {
  nowMs = 0;
  jobs!: TestJobs;
  moves!: Moves;

  constructor(...hosts: string[]) {
    super();
    this.startManager();
    for (const name of hosts) this.join(name);
    this.membership.want(wanted);
  }

  /** A new manager knows only what the previous one wrote. */
  startManager(): void {
    const memory = new MemoryFile(scratch.path);
    this.jobs = new TestJobs(memory, { monotonicMs: () => this.nowMs });
    this.moves = new Moves({ ...this.partsOver(memory), jobs: this.jobs });
    this.moves.open({ append: async () => ({ finish: async () => undefined }) });
  }

  async steps(count: number, stepMs = 500): Promise<void> {
    for (let step = 0; step < count; step++) {
      this.nowMs += stepMs;
      await this.jobs.step();
    }
  }

  async stepUntil(server: string, state: string): Promise<void> {
    const isThere = () => this.moves.job?.moves.some((move) => move.server === server && move.state === state);
    for (let step = 0; step < 50 && !isThere(); step++) await this.steps(1);
    expect(isThere(), this.moves.job?.detail).toBe(true);
  }
}

const replicaOn = (world: World, node: string): string => world.on(node).find((name) => name.includes("replica")) ?? "";

describe("removing a running node", () => {
  it("moves one server at a time as previewed, with a new manager at every step, and revokes the node last", async () => {
    const world = new World("b", "c");
    world.join("d");
    const { moves, previewId } = await world.moves.plan({ name: "c" });
    await world.moves.start({ name: "c", previewId }, ada);
    for (let step = 0; step < 50 && world.moves.isRunning; step++) {
      expect(world.nodes.get("c")?.state).toBe("leaving");
      expect(
        world.moves.job?.moves.filter(({ state }) => state.endsWith("ing") && state !== "pending").length,
      ).toBeLessThan(2);
      world.startManager();
      await world.steps(1);
    }
    expect(world.moves.job).toMatchObject({ state: "done", moves: moves.map((move) => ({ ...move, state: "done" })) });
    expect([world.nodes.get("c"), world.on("c"), world.stopped]).toEqual([undefined, [], []]);
    expect(world.membership.placement.filter(({ rebuild }) => rebuild)).toEqual([]);
  });

  it("waits until the masters know the moved replica's new journal", async () => {
    const world = new World("b", "c");
    world.staleJournals.set(replicaOn(world, "c"), "c");
    await world.moves.start({ name: "c" }, ada);
    await world.steps(30);
    expect(world.moves.job?.detail).toMatch(/^state-replica-\d is copying its data/);
    expect(world.nodes.get("c")).toBeDefined();
    world.staleJournals.clear();
    await world.steps(1);
    expect(world.moves.job?.state).toBe("done");
  });

  it("moves a master only while the others hold the history, and waits for its own database", async () => {
    const world = new World("b", "c");
    const [moving = "", other = ""] = ["c", "b"].map((node) => world.on(node).find((name) => name.includes("master")));
    world.filling.add(other);
    await world.moves.start({ name: "c" }, ada);
    await world.steps(30);
    expect(world.moves.job?.detail).toMatch(`${other} is still filling its database`);
    expect(world.membership.nodeOf(moving)).toBe("c");
    world.filling.clear();
    await world.stepUntil(moving, "starting");
    world.filling.add(moving);
    await world.steps(30);
    expect(world.moves.job?.detail).toMatch(`${moving} is copying its data`);
    world.filling.clear();
    await world.steps(30);
    expect(world.moves.job?.state).toBe("done");
  });

  it("reports a moved server as silent only after it has had time to start", async () => {
    const world = new World("b", "c");
    const replica = replicaOn(world, "c");
    await world.moves.start({ name: "c" }, ada);
    await world.stepUntil(replica, "starting");
    world.unready.add(replica);
    await world.steps(2);
    expect(world.jobs.actions).toMatchObject([{ wait: { state: "working" } }]);
    await world.steps(1, 15_000);
    expect(world.jobs.actions).toMatchObject([
      { wait: { state: "blocked", detail: `The move is waiting for ${replica}, which does not respond.` } },
    ]);
  });

  it("starts a stopped replica again if another one fails, and reports the failure in the end", async () => {
    const world = new World("b", "c");
    const [moving, other] = [replicaOn(world, "c"), replicaOn(world, "b")];
    await world.moves.start({ name: "c" }, ada);
    await world.stepUntil(moving, "stopping");
    world.membership.end(moving, "stopped");
    world.unready.add(other);
    await world.steps(1);
    expect([world.stopped, world.membership.nodeOf(moving)]).toEqual([[], "c"]);
    await world.steps(1, 180_000);
    expect(world.moves.job).toMatchObject({
      state: "failed",
      detail: expect.stringContaining(`${other} does not respond`),
    });
    expect([world.incidents, world.nodes.get("c")?.state]).toEqual([["The removal of c failed"], "active"]);
  });

  it("places the primary regulator elsewhere only after a backup has taken over", async () => {
    const world = new World("b", "c");
    const node = world.membership.nodeOf(world.primary);
    await world.moves.start({ name: node }, ada);
    await world.steps(5);
    expect([world.stopped, world.membership.nodeOf(world.primary)]).toEqual([["traffic-regulator-1"], node]);
    world.primary = "traffic-regulator-2";
    await world.stepUntil("traffic-regulator-1", "done");
  });

  it("can be stopped, which leaves no server stopped and no order to empty a journal", async () => {
    const world = new World("b", "c");
    const replica = replicaOn(world, "c");
    await world.moves.start({ name: "c" }, ada);
    await world.stepUntil(replica, "starting");
    expect(world.membership.find(replica)?.rebuild).toBeDefined();
    expect(world.moves.stop(ada).state).toBe("stopped");
    expect([world.stopped, world.membership.find(replica)?.rebuild]).toEqual([[], undefined]);
  });

  it("is refused without a place for a server, after a change of plan, and during other moves", async () => {
    const world = new World("b", "c");
    await expect(world.moves.start({ name: "node-1" }, ada)).rejects.toThrow("No node has the role configuration-m");
    await expect(world.moves.start({ name: "x" }, ada)).rejects.toThrow("There is no node named x.");
    const { previewId } = await world.moves.plan({ name: "c" });
    world.join("d");
    await expect(world.moves.start({ name: "c", previewId }, ada)).rejects.toThrow("The plan has changed");
    await world.moves.start({ name: "c" }, ada);
    await expect(world.moves.start({}, ada)).rejects.toThrow("The removal of c is already running");
  });
});

describe("a lost node", () => {
  it("is revoked first, and all its servers then move at once", async () => {
    const world = new World("b", "c");
    const servers = world.on("c");
    world.down.add("c");
    world.join("d");
    await world.moves.start({ name: "c", to: "d" }, ada);
    await world.steps(1);
    expect([world.nodes.get("c"), world.on("c")]).toEqual([undefined, servers]);
    await world.steps(1);
    expect(world.on("d")).toEqual(servers);
  });

  it("is not revoked while its data may be needed", async () => {
    const world = new World("b", "c");
    await world.moves.start({ name: "c" }, ada);
    world.down.add("c");
    world.unready.add(replicaOn(world, "b"));
    await world.steps(5);
    expect(world.nodes.get("c")).toBeDefined();
  });

  it("keeps its servers after a revocation until a host joins that crowds no failure domain", async () => {
    const world = new World("b", "c");
    const replica = replicaOn(world, "c");
    world.revoke("c");
    await world.steps(5);
    expect(world.on("c")).toContain(replica);
    world.join("d");
    await world.steps(5);
    expect([world.on("c"), world.membership.nodeOf(replica)]).toEqual([[], "d"]);
    expect(world.moves.job).toMatchObject({ kind: "recover", state: "done" });
  });

  it("does not hand a dedicated host's execution servers to trusted hosts unless asked", async () => {
    const world = new World("b", "c");
    world.join("x", ["execution-server"]);
    await world.moves.start({}, ada);
    await world.steps(20);
    world.revoke("x");
    await world.steps(5);
    expect(world.on("x")).toHaveLength(3);
    await world.moves.start({}, ada);
    await world.steps(5);
    expect(world.on("x")).toEqual([]);
  });
});

describe("replacing a server", () => {
  const refusalOf = (world: World, server: string) => expect(world.moves.start({ server }, ada)).rejects;

  it.each([
    ["on a spare node", ["d"], "d"],
    ["on its own node if any other has a replica already", [], "c"],
  ])("starts an empty replica %s", async (_where, spare, to) => {
    const world = new World("b", "c");
    for (const name of spare) world.join(name);
    const server = replicaOn(world, "c");
    world.membership.end(server, "killed");
    const { moves, warnings, previewId } = await world.moves.plan({ server });
    expect([moves, warnings[0]]).toMatchObject([[{ server, from: "c", to }], expect.stringMatching(/is discarded/)]);
    const { id } = await world.moves.start({ server, previewId }, ada);
    await world.stepUntil(server, "starting");
    expect(world.membership.find(server)).toMatchObject({ node: to, rebuild: id });
    await world.steps(2);
    expect([world.moves.job?.detail, world.stopped]).toEqual([`${server} is ready on ${to}.`, []]);
  });

  it("is refused if it is up, its node is down, or its group needs its data", async () => {
    const world = new World("b", "c");
    const server = replicaOn(world, "c");
    await refusalOf(world, "state-replica-9").toThrow("There is no server named");
    await refusalOf(world, server).toThrow(`${server} is not down`);
    world.down.add("c");
    await refusalOf(world, server).toThrow("redoubt node remove c");
    world.down.clear();
    for (const each of [server, replicaOn(world, "b")]) world.unready.add(each);
    await refusalOf(world, server).toThrow("can lose data");
    expect(world.moves.job).toBeNull();
  });
});

it("moves that cannot be recorded leave no job and no leaving node", async () => {
  const world = new World("b", "c", "d");
  const write = vi.spyOn(MemoryFile.prototype, "write").mockReturnValue(false);
  await expect(world.moves.start({ name: "c" }, ada).finally(() => write.mockRestore())).rejects.toThrow(
    "disk is full",
  );
  expect([world.moves.job, world.jobs.of(), world.nodes.get("c")?.state]).toEqual([null, [], "active"]);
});
