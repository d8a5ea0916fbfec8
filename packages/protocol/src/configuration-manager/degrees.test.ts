import { describe, expect, test } from "vitest";
import { type DegreePlanning, type DegreeQuestion, planDegreeChange } from "./degree-plan.ts";
import { countForFaults, degreeStatus } from "./degree-status.ts";
import { type Placement, placeServers, type ServerComponent } from "./placement.ts";

describe("the fault tolerance of a degree", () => {
  test("masters tolerate f of 2f+1 crashes and need a majority", () => {
    expect(degreeStatus("state-master", 3, 3, { collocated: true })).toMatchObject({
      quorum: 2,
      faultsToleratedNow: 1,
      faultsToleratedByDesign: 1,
    });
    expect(degreeStatus("state-master", 5, 3, { collocated: true })).toMatchObject({
      quorum: 3,
      faultsToleratedNow: 0,
    });
    expect(degreeStatus("state-master", 5, 2, { collocated: true })).toMatchObject({ faultsToleratedNow: 0, live: 2 });
  });

  test("replicas tolerate t of 2t+1 Byzantine faults and need t+1", () => {
    expect(degreeStatus("state-replica", 5, 5, { collocated: true })).toMatchObject({
      quorum: 3,
      faultsToleratedNow: 2,
    });
    expect(degreeStatus("state-replica", 3, 2, { collocated: true })).toMatchObject({
      quorum: 2,
      faultsToleratedNow: 0,
    });
  });

  test("acceptance tests count like replicas when collocated, and like a pool on their own servers", () => {
    expect(degreeStatus("acceptance-test-server", 3, 3, { collocated: true })).toMatchObject({
      quorum: 2,
      faultsToleratedNow: 1,
    });
    expect(degreeStatus("acceptance-test-server", 3, 3, { collocated: false })).toMatchObject({
      quorum: 1,
      faultsToleratedNow: 2,
    });
  });

  test("acceptance test servers that may lie need a+1 for a verdict, and 2a+1 in all", () => {
    const testers = { collocated: false, acceptanceFaults: 1 };
    const status = (wanted: number, live: number) => degreeStatus("acceptance-test-server", wanted, live, testers);
    expect(status(3, 3)).toMatchObject({ quorum: 2, faultsToleratedNow: 1, faultsToleratedByDesign: 1 });
    expect([status(3, 2).faultsToleratedNow, status(4, 4).faultsToleratedNow]).toEqual([0, 2]);
    expect([0, 1, 2].map((faults) => countForFaults("acceptance-test-server", faults, testers))).toEqual([3, 3, 4]);
    expect(degreeStatus("execution-server", 3, 3, testers).quorum).toBe(1);
  });

  test("a pool without a quorum works with one server", () => {
    expect(degreeStatus("execution-server", 3, 1, { collocated: true })).toMatchObject({
      quorum: 1,
      faultsToleratedNow: 0,
    });
    expect(degreeStatus("execution-server", 3, 0, { collocated: true }).faultsToleratedNow).toBe(0);
  });

  test("more live servers than wanted tolerate no more than the design", () => {
    expect(degreeStatus("execution-server", 3, 5, { collocated: true }).faultsToleratedNow).toBe(2);
  });

  test("faults and counts agree with each other", () => {
    const components: ServerComponent[] = ["execution-server", "state-master", "state-replica"];
    for (const component of components)
      for (const faults of [0, 1, 2, 3]) {
        const count = countForFaults(component, faults, { collocated: true });
        expect(degreeStatus(component, count, count, { collocated: true }).faultsToleratedByDesign).toBe(faults);
      }
  });
});

describe("a plan", () => {
  const nodes = ["node-1", "node-2", "node-3"].map((name) => ({ name, slots: 2 }));
  const wanted = { "execution-server": 3 };
  const placement: Placement[] = (() => {
    const placed = placeServers(nodes, wanted, []);
    if (!placed.ok) throw new Error("three servers fit");
    return placed.value;
  })();
  const plan = (target: number, live = 3) =>
    planDegreeChange({ component: "execution-server", target, nodes, wanted, placement, live, collocated: true });

  test("to scale up starts the missing servers and touches nothing else", () => {
    const { steps, availability, blockers } = plan(5);
    expect(steps.map(({ action, server, liveAfter }) => `${action} ${server} ${liveAfter}`)).toEqual([
      "start execution-server-4 4",
      "start execution-server-5 5",
    ]);
    expect(availability.ok).toBe(true);
    expect(blockers).toEqual([]);
  });

  test("to scale down drains the highest-numbered servers before it stops them", () => {
    expect(plan(2).steps.map(({ action, server, liveAfter }) => `${action} ${server} ${liveAfter}`)).toEqual([
      "drain execution-server-3 3",
      "stop execution-server-3 2",
    ]);
  });

  test("without free slots has no steps, and reports the shortfall and the remedy", () => {
    const { steps, blockers, availability } = plan(8);
    expect(steps).toEqual([]);
    expect(availability.ok).toBe(false);
    expect(blockers[0]?.sentence).toBe("2 more slots are needed than the nodes have free.");
    expect(blockers[0]?.remedy).toContain("ask for 6");
  });

  test("that would leave no working server is blocked", () => {
    expect(plan(1, 1).blockers).toHaveLength(1);
  });

  test("removes the failed server, not the working one", () => {
    const managers = { "configuration-manager": 2 };
    const placed = placeServers(nodes, managers, []);
    if (!placed.ok) throw new Error("two managers fit");
    const planWithout = (down: string) =>
      planDegreeChange({
        component: "configuration-manager",
        target: 1,
        nodes,
        wanted: managers,
        placement: placed.value,
        live: 1,
        down: [down],
        collocated: true,
      });
    for (const server of ["configuration-manager-1", "configuration-manager-2"]) {
      expect(planWithout(server).blockers).toEqual([]);
      expect(planWithout(server).steps.at(-1)).toMatchObject({ action: "stop", server, liveAfter: 1 });
    }
  });

  test("that changes nothing says so", () => {
    expect(plan(3).steps).toEqual([]);
    expect(plan(3).warnings[0]).toContain("nothing would change");
  });

  describe("for stateful servers", () => {
    const replicas = { "state-replica": 5 };
    const placed = placeServers(nodes, replicas, []);
    if (!placed.ok) throw new Error("five servers fit");
    const planFor = (target: number, down: string[], more: Partial<DegreeQuestion> = {}) =>
      planDegreeChange({
        component: "state-replica",
        target,
        nodes,
        wanted: replicas,
        placement: placed.value,
        collocated: true,
        live: 5 - down.length,
        down,
        ...more,
      });
    const stopped = ({ steps }: DegreePlanning) =>
      steps.filter(({ action }) => action === "stop").map(({ server }) => server);

    test("shrinks to the members that are up", () => {
      const planning = planFor(3, ["state-replica-2", "state-replica-4"]);
      expect([stopped(planning), planning.blockers]).toEqual([["state-replica-2", "state-replica-4"], []]);
      expect(planning.steps.at(-1)).toMatchObject({ why: "it is down", liveAfter: 3, faultsToleratedAfter: 1 });
    });

    test("does not shrink without its quorum, even if only failed members would leave", () => {
      const { blockers } = planFor(3, ["state-replica-4", "state-replica-5"], { live: 2 });
      expect(blockers[0]?.sentence).toMatch(/^The group needs 3 working servers to change its members, and has 2/);
    });

    test("in Kubernetes removes no working member from a group with a failed one, and names the failed one", () => {
      expect(planFor(3, []).blockers).toEqual([]);
      const pods = placed.value.map(({ server }) => ({ name: server, server, slots: 1 }));
      const placement = placed.value.map((each) => ({ ...each, node: each.server }));
      const [blocker] = planFor(3, ["state-replica-2"], { nodes: pods, placement }).blockers;
      expect(blocker?.sentence).toMatch(/^state-replica-2 is down: without state-replica-4, state-replica-5 /);
      expect(blocker?.remedy).toBe("Start state-replica-2 first: redoubt server start state-replica-2");
    });

    test("may remove failed members, or add others beside them", () => {
      expect(planFor(3, ["state-replica-5"]).blockers).toEqual([]);
      expect(planFor(6, ["state-replica-1"]).blockers).toEqual([]);
    });
  });
});

describe.each(["state-replica", "state-master"] as const)("%s from 3 to 7", (component) => {
  const nodes = ["node-1", "node-2", "node-3"].map((name) => ({ name, slots: 3 }));
  const wanted = { [component]: 3 };
  const placed = placeServers(nodes, wanted, []);
  const placement = placed.ok ? placed.value : [];
  const plan = (live: number) =>
    planDegreeChange({ component, target: 7, nodes, wanted, placement, live, collocated: true });

  test("is planned in stages when all three are up", () => {
    const { blockers, availability, steps } = plan(3);
    expect(blockers).toEqual([]);
    expect(availability.sentence).toContain("3 → 5 → 7");
    expect(steps.map(({ faultsToleratedAfter }) => faultsToleratedAfter)).toEqual([1, 2, 2, 3]);
  });

  test("is refused when one is down", () => {
    expect(plan(2).blockers).toHaveLength(1);
  });
});

describe.each(["state-replica", "state-master"] as const)("a single %s", (component) => {
  const nodes = ["node-1", "node-2", "node-3"].map((name) => ({ name, slots: 3 }));
  const wanted = { [component]: 1 };
  const placed = placeServers(nodes, wanted, []);
  const placement = placed.ok ? placed.value : [];
  const plan = (target: number, live: number) =>
    planDegreeChange({ component, target, nodes, wanted, placement, live, collocated: true });

  test.each([3, 5])("can grow to %i servers", (target) => {
    const { blockers, availability, steps } = plan(target, 1);
    expect(blockers).toEqual([]);
    expect(availability.sentence).toContain("At least 1 server is up at every step; the quorum is 1");
    expect(steps).toHaveLength(target - 1);
  });

  test("cannot grow while it is down", () => {
    expect(plan(3, 0).blockers).toMatchObject([{ remedy: "Start or replace the servers that are down first." }]);
  });
});
