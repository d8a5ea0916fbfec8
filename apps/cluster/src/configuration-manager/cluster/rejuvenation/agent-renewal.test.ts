import type { ProcessOrderMessage } from "@redoubt/shared";
import { expect, it } from "vitest";
import type { NodeView } from "../../membership/registry.ts";
import { AgentRenewal } from "./agent-renewal.ts";

const HOUR_MS = 3_600_000;

function threeNodes({ periodMs = 0, oldHours = 1 } = {}) {
  const nodes = ["node-1", "node-2", "node-3"].map(
    (name, index) =>
      ({
        name,
        state: "up",
        pid: 100 + index,
        startedAt: Date.now() - (index === 1 ? oldHours * HOUR_MS : 0),
      }) as NodeView,
  );
  const ended: string[] = [];
  const send = (node: string, { server, action }: ProcessOrderMessage) =>
    void ended.push(`${node}: ${server} ${action}`);
  const node = (name: string) => nodes.find((each) => each.name === name);
  return { nodes, ended, agents: new AgentRenewal({ registry: { nodes, node }, send, periodMs: () => periodMs }) };
}

it("replaces agents one at a time, each after the previous one is back", () => {
  const { nodes, ended, agents } = threeNodes();
  expect(agents.step()).toBe(false);
  agents.ask(["node-3", "node-1"]);
  expect(agents.step()).toBe(true);
  expect(agents.step()).toBe(true);
  expect(ended).toEqual(["node-1: node-1 shutDown"]);
  expect([agents.isInProgress("node-1"), agents.isAsked("node-3")]).toEqual([true, true]);
  (nodes[0] as NodeView).pid = 200;
  expect(agents.step()).toBe(true);
  expect(ended).toEqual(["node-1: node-1 shutDown", "node-3: node-3 shutDown"]);
  // The same PID, as in a container.
  (nodes[2] as NodeView).startedAt = Date.now() + 1;
  expect(agents.step()).toBe(false);
});

it("replaces old agents, but none while another agent is down", () => {
  const { nodes, ended, agents } = threeNodes({ periodMs: 2 * HOUR_MS, oldHours: 3 });
  (nodes[2] as NodeView).state = "down";
  expect(agents.step()).toBe(false);
  (nodes[2] as NodeView).state = "up";
  expect(agents.step()).toBe(true);
  expect(ended).toEqual(["node-2: node-2 shutDown"]);
});
