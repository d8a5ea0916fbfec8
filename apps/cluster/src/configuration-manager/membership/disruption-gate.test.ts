import type { ServerComponent } from "@redoubt/protocol";
import { expect, test } from "vitest";
import { gateOver } from "../testing/group.test-support.ts";
import type { Disruption } from "./disruption-gate.ts";

const [REPLICA, MASTER] = ["state-replica", "state-master"] as const;

/** The step concerns the first server, and in a removal the first two. */
function obstacle(component: ServerComponent, letters: string, disruption: Disruption, masters = {}) {
  const servers = (disruption === "remove" ? [1, 2] : [1]).map((number) => `${component}-${number}`);
  return gateOver({ [component]: letters, ...masters }).gate.obstacleTo(servers, disruption);
}

test.each<[ServerComponent, string, Disruption]>([
  [REPLICA, "uuu", "restart"],
  [REPLICA, "uuuud", "restart"],
  [REPLICA, "nuu", "stop"],
  [REPLICA, "duu", "stop"],
  [REPLICA, "ddu", "restart"],
  [REPLICA, "u", "restart"],
  [REPLICA, "uuujj", "stop"],
  [REPLICA, "uuf", "stop"],
  [REPLICA, "duf", "rebuild"],
  [REPLICA, "cuf", "rebuild"],
  [REPLICA, "uuuuf", "remove"],
  [REPLICA, "ffuuu", "remove"],
  [MASTER, "s", "restart"],
  [MASTER, "buuub", "restart"],
  [MASTER, "uuuub", "restart"],
  [MASTER, "uuutt", "restart"],
  [MASTER, "ddubb", "remove"],
  ["execution-server", "udu", "restart"],
  ["execution-server", "ddd", "rebuild"],
  ["acceptance-test-server", "uuu", "restart"],
  ["traffic-regulator", "u", "restart"],
])("%s: %s allows a %s", (component, letters, disruption) => {
  expect(obstacle(component, letters, disruption)).toBeUndefined();
});

test.each<[ServerComponent, string, Disruption, string, string]>([
  [
    REPLICA,
    "udu",
    "restart",
    "blocked",
    "1 other state-replica is ready, and 2 must be: state-replica-2 does not respond",
  ],
  [REPLICA, "ueu", "restart", "blocked", "state-replica-2 was stopped (run redoubt server start state-replica-2)"],
  [REPLICA, "uou", "restart", "working", "state-replica-2 is starting"],
  [REPLICA, "uiu", "restart", "working", "state-replica-2 is building its indexes"],
  [REPLICA, "uru", "restart", "working", "state-replica-2 is rejoining its group"],
  [REPLICA, "ucu", "restart", "working", "state-replica-2 is convicted"],
  [REPLICA, "uuudr", "restart", "working", "state-replica-4 does not respond, and state-replica-5 is rejoining"],
  [REPLICA, "ndu", "restart", "blocked", "state-replica-2"],
  [REPLICA, "sdu", "stop", "blocked", "state-replica-2"],
  [REPLICA, "ddu", "rebuild", "blocked", "state-replica-2"],
  [REPLICA, "u", "stop", "blocked", "0 other state-replicas are ready, and 1 must be"],
  [REPLICA, "uuuud", "remove", "blocked", "2 other state-replicas are ready, and 3 must be"],
  [
    REPLICA,
    "uuuff",
    "remove",
    "working",
    "1 other state-replica holds all of the history, and 2 must: state-replica-4 is still fetching it",
  ],
  [REPLICA, "uuf", "rebuild", "working", "state-replica-3 is still fetching it"],
  [REPLICA, "uuduf", "rebuild", "working", "2 other state-replicas hold all of the history, and 3 must"],
  [MASTER, "unu", "stop", "working", "state-master-2 is not ready: it is behind"],
  [MASTER, "uuubb", "restart", "working", "and 3 must: state-master-4 is still filling its database"],
  [MASTER, "uuubb", "remove", "working", "1 other state-master holds all of the history, and 2 must"],
  [MASTER, "utt", "restart", "working", "all of the history"],
  ["execution-server", "udd", "restart", "blocked", "execution-server-2"],
  ["acceptance-test-server", "udu", "restart", "blocked", "and 2 must be"],
  ["traffic-regulator", "ud", "restart", "blocked", "traffic-regulator-2 does not respond"],
  ["traffic-regulator", "uu", "restart", "working", "traffic-regulator-2 is copying the logs of traffic-regulator-1"],
])("%s: %s holds up a %s", (component, letters, disruption, state, detail) => {
  expect(obstacle(component, letters, disruption)).toMatchObject({ state, detail: expect.stringContaining(detail) });
});

test("a replica restarts while one master is down, but not while the masters cannot open its epoch", () => {
  expect(obstacle(REPLICA, "uuu", "restart", { [MASTER]: "duu" })).toBeUndefined();
  expect(obstacle(REPLICA, "uuu", "restart", { [MASTER]: "ddu" })).toEqual({
    state: "blocked",
    detail: "the masters have no primary: state-master-1 does not respond, and state-master-2 does not respond",
    subject: "state-master-1",
  });
});

test("the election after a master's failure is only a short wait", () => {
  const { gate, find } = gateOver({ [REPLICA]: "uuu", [MASTER]: "duu" });
  Object.assign(find("state-master-2")?.health ?? {}, { role: "backup" });
  expect(gate.obstacleTo(["state-replica-1"], "stop")?.state).toBe("working");
});

test("a primary regulator restarts once its standby has the logs", () => {
  const { gate } = gateOver({ "traffic-regulator": "uu" }, { "lag.traffic-regulator-2": 0 });
  expect(gate.obstacleTo(["traffic-regulator-1"], "restart")).toBeUndefined();
});
