import { readFileSync } from "node:fs";
import { join } from "node:path";
import { placeServers, type WantedCounts } from "@redoubt/protocol";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import type { ReviewedToken } from "../../../adapters/kubernetes/index.ts";
import { useScratch } from "../../../adapters/testing/scratch.test-support.ts";
import { createTestAuthority } from "../../../adapters/testing/test-authority.ts";
import type { PlacedServer } from "../../membership/orders.ts";
import { NodeRecords } from "../nodes/node-records.ts";
import { MemoryFile } from "../../storage/memory.ts";
import { podAdmitter } from "./pod-admission.ts";
import { type ReadinessParts, readyProcessOf } from "./pod-readiness.ts";
import { POD_JOIN_LIMIT_MS, Pods } from "./pods.ts";

const release = { namespace: "shop", prefix: "r", clusterDomain: "cluster.local" };
const OWN = "r-manager-1";

const scratch = useScratch();
let nodes: NodeRecords;
let pods: Pods;
let placement: PlacedServer[];
let calls: string[];
let incidents: string[];
let refused: RegExp | undefined;

function want(replicas: number): void {
  const wanted: WantedCounts = { "configuration-manager": 1, "state-replica": replicas };
  pods.expect(wanted);
  const placed = placeServers(nodes.all, wanted, placement);
  if (!placed.ok) throw new Error("no placement");
  placement = placed.value.map((each) => ({ ...each, incarnation: "1" }));
}

beforeEach(async () => {
  await createTestAuthority(join(scratch.path, "ca"));
  const host = { address: "m", bind: "0.0.0.0", roles: ["configuration-manager" as const] };
  const cluster = { nodes: [{ name: OWN, address: "m", port: 7409 }], host, slotsPerNode: 1 };
  nodes = new NodeRecords(cluster, new MemoryFile(scratch.path), OWN);
  [placement, calls, incidents, refused] = [[], [], [], undefined];
  const call = async (text: string): Promise<void> => {
    if (refused?.test(text)) throw new Error("forbidden");
    calls.push(text);
  };
  pods = new Pods({
    release,
    api: {
      scale: (name, replicas) => call(`scale ${name} ${replicas}`),
      deleteClaim: (name) => call(`delete ${name}`),
      labelPod: (name, labels) => call(`label ${name} ${Object.values(labels)}`),
      updateConfigMap: (name) => call(`publish ${name}`),
    },
    nodes,
    membership: {
      of: (component) => placement.filter((each) => each.component === component),
      get placement() {
        return placement;
      },
    },
    incidents: { report: async ({ text }) => void incidents.push(text), close: async () => void incidents.splice(0) },
    log: { warn: () => undefined },
    revoke: async (name) => nodes.update(name, { state: "removed" }),
    ownNode: OWN,
    agentPort: 7409,
    upkeep: [],
    authorityPem: readFileSync(join(scratch.path, "ca", "certificate.pem"), "utf8"),
  });
  want(3);
});
afterEach(() => {
  vi.useRealTimers();
});

describe("scaling", () => {
  test("each server is placed on the pod of its number, and the pin is published before any pod is added", async () => {
    expect(placement.map(({ server, node }) => `${server} ${node}`)).toContain("state-replica-3 r-replica-3");
    expect(nodes.get("r-replica-3")?.address).toBe("r-replica-3.r-pods.shop.svc.cluster.local");
    await pods.sync(0);
    expect(calls.slice(0, 2)).toEqual([`label ${OWN} active`, "publish r-authority"]);
    expect(calls.slice(2).sort()).toEqual(["scale r-manager 1", "scale r-replica 3"]);
  });

  test("a preview names the new pods, records none, and makes no claim about their failure domains", () => {
    const now = { nodes: nodes.all, wanted: { "state-replica": 3 }, placement, live: 3, collocated: true };
    const plan = pods.plan({ ...now, component: "state-replica", target: 5 });
    expect(plan.steps.map(({ node }) => node)).toEqual(["r-replica-4", "r-replica-5"]);
    expect([plan.blockers, plan.domains, nodes.get("r-replica-4")]).toEqual([[], undefined, undefined]);
  });

  test("a removed pod's record stays until its claim is deleted, and no other claim is touched", async () => {
    want(5);
    await pods.sync(0);
    want(3);
    refused = /delete/;
    await pods.sync(1);
    expect(nodes.get("r-replica-4")).toBeDefined();
    [refused, calls] = [undefined, []];
    await pods.sync(3_000);
    const ofReplicas = calls.filter((text) => text.includes("replica"));
    expect(ofReplicas).toEqual(["scale r-replica 3", "delete data-r-replica-4", "delete data-r-replica-5"]);
    expect(nodes.all.map(({ name }) => name)).toEqual([OWN, "r-replica-1", "r-replica-2", "r-replica-3"]);
  });

  test("lasting refusals of the API server raise an incident, which closes when they end", async () => {
    refused = /scale/;
    await pods.sync(0);
    expect(incidents).toEqual([]);
    for (let round = 1; round < 10; round++) await pods.sync(round * 2_000);
    expect(incidents).toEqual(["A call to Kubernetes fails: forbidden"]);
    refused = undefined;
    await pods.sync(60_000);
    expect(incidents).toEqual([]);
  });

  test("a pod that never joins raises an incident that names it", async () => {
    for (const name of ["r-replica-1", "r-replica-2"]) nodes.update(name, { key: name });
    vi.setSystemTime(Date.now() + POD_JOIN_LIMIT_MS + 1);
    await pods.sync(0);
    expect(incidents).toEqual([expect.stringContaining("have not joined: r-replica-3.")]);
  });
});

describe("admission", () => {
  const replica = { username: "system:serviceaccount:shop:r-replica", pod: "r-replica-2", node: "n1" };
  const admit = (reviewToken: () => Promise<ReviewedToken | undefined>) =>
    podAdmitter(release, { reviewToken }, nodes)({ secret: "t", name: OWN, address: "elsewhere" });

  test("the token decides name, role, address and domain, whatever the request says", async () => {
    expect(await admit(async () => replica)).toMatchObject({
      name: "r-replica-2",
      roles: ["state-replica"],
      server: "state-replica-2",
      address: "r-replica-2.r-pods.shop.svc.cluster.local",
      domain: "n1",
    });
  });

  test.each([
    [undefined, "not valid for the audience redoubt:shop:r"],
    [{ ...replica, pod: undefined }, "not bound to a pod"],
    [{ ...replica, pod: "other-replica-2" }, "not bound to a pod"],
    [{ ...replica, pod: OWN }, "must have the service account system:serviceaccount:shop:r-manager"],
    [{ ...replica, username: "system:serviceaccount:other:r-replica" }, "must have the service account"],
    [{ ...replica, pod: "r-replica-4" }, "state-replica-4 is not needed"],
  ])("%j is refused", async (token, message) => {
    await expect(admit(async () => token)).rejects.toMatchObject({
      code: "refused",
      message: expect.stringContaining(message),
    });
  });

  test("a pod retries while the API server is down", async () => {
    await expect(admit(() => Promise.reject(new Error("down")))).rejects.toMatchObject({ code: "retry" });
  });
});

test("a pod is ready once its server does its share of the work, and a master's once it has the history too", async () => {
  const ready = (cause: string | undefined, rebuilding: number) => {
    const view = { node: "p", report: { incarnation: "b" }, health: { counters: { rebuilding } } };
    const parts = { registry: { servers: [view] }, gate: { causeOf: () => cause } };
    return readyProcessOf(parts as unknown as ReadinessParts, "p");
  };
  const outcomes = [await ready(undefined, 0), await ready("is starting", 0), await ready(undefined, 1)];
  expect(outcomes).toEqual(["b", undefined, undefined]);
});
