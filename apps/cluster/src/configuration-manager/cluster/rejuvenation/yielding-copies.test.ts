import { expect, test, vi } from "vitest";
import { processIncarnation } from "../../../runtime/incarnation.ts";
import { type YieldingParts, yieldCopies } from "./yielding-copies.ts";

const NOW = 1e12;
const usual = { task: "copy", isAdvancing: true, leftMs: 600_000, ageMs: 60_000, isSurge: true, tolerated: 1 };

test.each([
  [{}, true],
  [{ task: "database" }, true],
  [{ task: "snapshot" }, false],
  [{ task: "replay" }, false],
  [{ isAdvancing: false }, false],
  [{ leftMs: 2_000 }, false],
  [{ ageMs: 3_700_000 }, false],
  [{ isSurge: false }, false],
  [{ tolerated: 0 }, false],
])("a long copy for a rejuvenation with %j yields the CPU: %s", (change, yields) => {
  const { ageMs, isSurge, tolerated, ...progress } = { ...usual, ...change };
  const report = { incarnation: processIncarnation("a", NOW - ageMs, 1) };
  const asked: string[] = [];
  const noteYielding = vi.fn();
  const parts = {
    registry: { servers: [{ server: "state-replica-4", node: "node-2", progress, report }], noteYielding },
    agents: { ask: async (node: string, _operation: unknown, server: string) => asked.push(`${server} on ${node}`) },
    degrees: { surge: { has: () => isSurge }, statusOf: () => ({ faultsToleratedNow: tolerated }) },
  };
  yieldCopies(parts as unknown as YieldingParts, NOW);
  expect(asked).toEqual(yields ? ["state-replica-4 on node-2"] : []);
  expect(noteYielding.mock.calls).toEqual(yields ? [["state-replica-4"]] : []);
});
