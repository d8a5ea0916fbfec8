import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { temporaryDirectory } from "../../adapters/testing/temporary-directory.ts";
import { readInventory } from "../inventory.ts";
import { MEMORY, put, writeStoredCluster } from "../stored-cluster.test-support.ts";
import { MERGED_NODES, mergeHosts } from "./one-machine.ts";

test("a restore ends the running moves, and keeps the orders that have another cause", async () => {
  const scratch = temporaryDirectory();
  onTestFinished(scratch.remove);
  await writeStoredCluster(scratch.path);
  const orders = [{ ended: "stopped" }, { ended: "stopped" }, { rebuild: "move" }, { rebuild: "conviction" }];
  const placement = orders.map((order, index) => ({
    server: `state-replica-${index + 1}`,
    component: "state-replica",
    node: "host-b",
    ...order,
  }));
  const moves = [
    { server: "state-replica-1", state: "stopping" },
    { server: "state-replica-2", state: "stopping", wasStopped: true },
    { server: "state-replica-3", state: "starting" },
  ];
  put(scratch.path, MEMORY, JSON.stringify({ placement, moveJob: { state: "running", moves } }));
  const inventory = readInventory((name) => readFileSync(join(scratch.path, name)));
  const nodes = Array.from({ length: MERGED_NODES }, (_, at) => ({ name: `node-${at + 1}`, address: "", port: 0 }));
  const memory = JSON.parse(mergeHosts(inventory, nodes).memory);
  expect(memory.moveJob).toBeUndefined();
  expect(memory.placement.map(({ node, ended, rebuild }: Record<string, string>) => [node, ended ?? rebuild])).toEqual([
    ["node-1", undefined],
    ["node-2", "stopped"],
    ["node-3", undefined],
    ["node-4", "conviction"],
  ]);
});
