import { expect, test } from "vitest";
import { degree, node, server } from "../overview/topology/cluster.test-support.ts";
import { type ServiceFacts, serviceOf } from "./service.ts";

const healthy: ServiceFacts = {
  nodes: [1, 2, 3].map((number) => node(`node-${number}`, [server(`state-replica-${number}`)])),
  degrees: { "state-replica": degree(3, 3) },
  health: { state: "ok", findings: [] },
};
const degraded = { state: "degraded", findings: [] } satisfies ServiceFacts["health"];
const outage = { state: "outage", findings: [] } satisfies ServiceFacts["health"];
const scaling = { kind: "degree-change", title: "Scaling to 5", detail: "", isStuck: false } as const;
const growing = {
  nodes: [...healthy.nodes, node("node-4", [server("state-replica-4", { state: "starting", change: "joining" })])],
  degrees: { "state-replica": degree(3, 5) },
  actions: [scaling],
};
const dead = server("state-replica-2", { state: "down" });

test.each<[string, Partial<ServiceFacts>, string, string, string]>([
  ["nothing is wrong", {}, "healthy", "All servers are up", "/"],
  [
    "a disk is nearly full",
    { health: { state: "ok", findings: [{ level: "warning", title: "Disk nearly full", detail: "" }] } },
    "healthy",
    "All servers are up",
    "/",
  ],
  ["a group grows", growing, "healthy", "Scaling to 5", "/replication"],
  [
    "the check fails meanwhile",
    { ...growing, health: degraded },
    "at-risk",
    "A group: less fault tolerance than designed",
    "/replication",
  ],
  [
    "its growth is stuck",
    { ...growing, actions: [{ ...scaling, isStuck: true }] },
    "at-risk",
    "Scaling to 5 is stuck",
    "/replication",
  ],
  [
    "a member dies meanwhile",
    { ...growing, nodes: [...growing.nodes, node("node-5", [dead])] },
    "at-risk",
    "state-replica-2 is down",
    "/servers/state-replica-2",
  ],
  [
    "a node is down with its server",
    { nodes: [node("node-2", [dead], { state: "down" })], health: degraded },
    "at-risk",
    "node-2 is down",
    "/nodes/node-2",
  ],
  [
    "a server has no node",
    { degrees: { "state-replica": degree(2, 3) }, health: degraded },
    "at-risk",
    "State replicas: less fault tolerance than designed",
    "/replication",
  ],
  [
    "all servers are up, but cut off",
    { health: { ...outage, symptom: { title: "quorum is unavailable", detail: "" } } },
    "down",
    "Quorum is unavailable",
    "/nodes",
  ],
  [
    "the certificate has expired",
    { health: { ...outage, findings: [{ level: "outage", title: "The certificate has expired", detail: "" }] } },
    "down",
    "The certificate has expired",
    "/nodes#resources",
  ],
  ["the symptoms have just ended", { health: outage }, "at-risk", "Recovering from an outage", "/incidents"],
])("the status when %s", (_when, facts, state, reason, href) => {
  expect(serviceOf({ ...healthy, ...facts })).toMatchObject({ state, reason, href });
});
