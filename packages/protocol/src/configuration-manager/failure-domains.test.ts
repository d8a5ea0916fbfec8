import { describe, expect, test } from "vitest";
import { planDegreeChange } from "./degree-plan.ts";
import { domainTolerance } from "./failure-domains.ts";
import { type MoveSituation, moveObstacle, planRebalance, planRemoval } from "./move-plan.ts";
import { type PlaceableNode, type Placement, placeServers, type WantedCounts } from "./placement.ts";

const local = [1, 2, 3, 4, 5].map((number) => ({ name: `node-${number}`, slots: 8 }));
const host = (name: string, more: Partial<PlaceableNode> = {}): PlaceableNode => ({
  name,
  machine: name,
  slots: 32,
  ...more,
});
const abc = [host("a"), host("b"), host("c")];
const wanted: WantedCounts = {
  "configuration-manager": 2,
  "traffic-regulator": 2,
  "execution-server": 3,
  "state-replica": 3,
  "state-master": 3,
};

function place(nodes: readonly PlaceableNode[], counts = wanted, current: readonly Placement[] = []): Placement[] {
  const result = placeServers(nodes, counts, current);
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}
const nodesOf = (placement: readonly Placement[], component: string): string[] =>
  placement.flatMap((each) => (each.component === component ? [each.node] : [])).sort();
const situation = (nodes: PlaceableNode[], placement: Placement[], lost: string[] = []): MoveSituation => ({
  nodes: nodes.map((node) => ({ ...node, isClosed: lost.includes(node.name) })),
  placement,
  ready: placement.filter(({ node }) => !lost.includes(node)).map(({ server }) => server),
});

describe("placement on several hosts", () => {
  test("spreads every group over the domains before it uses a second host of one", () => {
    const racks = ["a", "b", "c"].flatMap((domain) => [1, 2, 3].map((n) => host(`${domain}${n}`, { domain })));
    const placement = place(racks);
    expect(nodesOf(placement, "state-replica").map((name) => name[0])).toEqual(["a", "b", "c"]);
    expect(domainTolerance({ nodes: racks, placement })).toMatchObject({ count: 3, toleratedByDesign: 1, risks: [] });
  });

  test("puts new servers outside the first machine, whose five nodes are one domain", () => {
    const grown = place([...local, ...abc], { ...wanted, "state-replica": 5 }, place(local));
    expect(nodesOf(grown, "state-replica").slice(0, 2)).toEqual(["a", "b"]);
  });

  test("keeps execution servers on the hosts that exist only for them, and nothing else there", () => {
    const placement = place([...abc, ...["x", "y"].map((name) => host(name, { roles: ["execution-server"] }))]);
    expect(nodesOf(placement, "execution-server")).toEqual(["x", "x", "y"]);
    expect(placement.filter(({ node }) => node >= "x")).toHaveLength(3);
  });

  test("gives a reserved node its own server, even before it reports", () => {
    const pods = [2, 1].map((n) => host(`pod-${n}`, { server: `state-replica-${n}`, slots: 1, isClosed: true }));
    expect(place([host("a"), ...pods], { "state-replica": 3 }).map(({ node }) => node)).toEqual([
      "pod-1",
      "pod-2",
      "a",
    ]);
  });

  test.each([
    [host("a", { roles: ["state-master"] }), "No node has the role state-replica."],
    [host("a", { isClosed: true }), "Every node that may run a state-replica is down or being removed."],
  ])("says why a degree cannot be raised", (node, sentence) => {
    const question = { nodes: [node], wanted: {}, placement: [], live: 0, collocated: true };
    const { blockers } = planDegreeChange({ ...question, component: "state-replica", target: 3 });
    expect(blockers).toEqual([{ sentence, remedy: expect.stringContaining("--roles state-replica") }]);
  });
});

describe("tolerance by failure domain", () => {
  test("of one machine is none, however many nodes and servers it has", () => {
    const { count, toleratedByDesign, risks } = domainTolerance({ nodes: local, placement: place(local) });
    expect([count, toleratedByDesign]).toEqual([1, 0]);
    expect(risks.map(({ sentence }) => sentence)).toEqual([
      "Losing the first machine (local) would stop the service and can lose data: it runs every server.",
    ]);
  });

  test("assumes that the fullest domain fails, and drops while a server is down", () => {
    const placement = place(abc, { ...wanted, "state-replica": 5 });
    const replicasWith = (down: string[]) => domainTolerance({ nodes: abc, placement, down }).groups["state-replica"];
    expect(replicasWith([])).toEqual({ domains: 3, toleratedNow: 1, toleratedByDesign: 1, critical: [] });
    expect(replicasWith(["state-replica-1"])).toMatchObject({ toleratedNow: 0, toleratedByDesign: 1 });
  });

  test("tells the loss of the only manager from an outage", () => {
    const placement = place(abc, { ...wanted, "configuration-manager": 1 });
    expect(domainTolerance({ nodes: abc, placement })).toMatchObject({
      toleratedByDesign: 1,
      risks: [{ domain: "a", stopsService: false, losesData: false }],
    });
  });

  test("is part of the preview of a degree change", () => {
    const nodes = abc.slice(0, 2);
    const question = { nodes, wanted, placement: place(nodes), live: 3, collocated: true };
    expect(planDegreeChange({ ...question, component: "state-master", target: 5 }).domains).toEqual({
      ok: false,
      sentence: expect.stringMatching(/in 2 failure domains\. Losing [ab] would stop the service and can lose data\.$/),
    });
  });
});

describe("rebalancing", () => {
  test("moves nothing on one machine or in a cluster that is spread", () => {
    expect(planRebalance(situation(local, place(local))).moves).toEqual([]);
    expect(planRebalance(situation(abc, place(abc))).moves).toEqual([]);
  });

  test("spreads a machine's servers over new hosts with the fewest moves", () => {
    const { moves, blockers, after } = planRebalance(situation([...local, ...abc], place(local)));
    expect(blockers).toEqual([]);
    expect(moves).toHaveLength(1 + 2 + 2 + 2 + 1);
    expect(moves.at(-1)?.server).toBe("configuration-manager-2");
    expect(after).toMatchObject({ toleratedByDesign: 1, risks: [] });
  });

  test("moves all execution servers to a host that exists only for them", () => {
    const nodes = [...abc, host("x", { roles: ["execution-server"] })];
    expect(planRebalance(situation(nodes, place(abc))).moves.map(({ to }) => to)).toEqual(["x", "x", "x"]);
  });

  test("is refused while it would take a group below its quorum", () => {
    const all = situation([...local, ...abc], place(local));
    const { blockers } = planRebalance({ ...all, ready: all.ready.filter((name) => name !== "state-master-1") });
    expect(blockers[0]?.sentence).toMatch(/^Moving state-master-3 would lose the quorum of 2.*state-master-1 is not/);
  });
});

describe("removing a node", () => {
  const placement = place(abc);
  const four = [...abc, host("d")];

  test.each([[[]], [["b"]]])("moves all its servers and keeps the groups spread (lost: %j)", (lost) => {
    const { moves, blockers, after } = planRemoval(situation(four, placement, lost), { node: "b" });
    expect(blockers).toEqual([]);
    expect(moves).toHaveLength(placement.filter(({ node }) => node === "b").length);
    expect(after.risks).toEqual([]);
  });

  test("warns when the rest cannot survive another loss", () => {
    const { warnings } = planRemoval(situation(abc, placement), { node: "b" });
    expect(warnings).toContainEqual(expect.stringMatching(/^Afterwards: Losing [ac] would stop the service and can/));
  });

  test.each([[["a"]], [["a", "b"]]])("is refused without a quorum on the other nodes (lost: %j)", (lost) => {
    const { blockers } = planRemoval(situation(four, placement, lost), { node: "b" });
    expect(blockers.filter(({ sentence }) => sentence.includes("would lose the quorum"))).toHaveLength(2);
  });

  test("is refused if no other node, or the chosen one, has the role", () => {
    const nodes = [host("a", { roles: ["state-master"] }), host("b")];
    const start = situation(nodes, place(nodes, { "state-replica": 3 }));
    expect(planRemoval(start, { node: "b" }).blockers).toMatchObject([
      { sentence: "No node has the role state-replica." },
    ]);
    expect(planRemoval(start, { node: "b", to: "a" }).blockers[0]?.sentence).toMatch(/^a cannot take state-replica-3/);
  });

  test("never drops the only copy of data, and the only request logs only by force", () => {
    const single = place(abc, { "state-replica": 1, "traffic-regulator": 1, "execution-server": 1 });
    const obstacles = (ready: string[], mayLoseLogs: boolean) =>
      single
        .filter((each) => moveObstacle(each, { placement: single, ready, mayLoseLogs }))
        .map(({ server }) => server);
    const all = single.map(({ server }) => server);
    expect(obstacles(all, true)).toEqual(all);
    expect(obstacles([], false)).toEqual(["traffic-regulator-1", "state-replica-1"]);
    expect(obstacles([], true)).toEqual(["state-replica-1"]);
  });
});
