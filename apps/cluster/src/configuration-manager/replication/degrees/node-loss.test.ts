import type { ServerComponent } from "@redoubt/protocol";
import { expect, test } from "vitest";
import { lostWithout } from "./node-loss.ts";

const nodes = ["node-1", "node-2", "node-3"];
const parts = {
  membership: {
    of: (component: ServerComponent) =>
      nodes.map((node, index) => ({ server: `${component}-${index + 1}`, component, node, incarnation: "" })),
  },
  degrees: {
    statusOf: () => ({ wanted: 3, live: 3, quorum: 2, faultsToleratedNow: 1, faultsToleratedByDesign: 1 }),
  },
};

test("a three-node cluster can lose one node, but not two", () => {
  expect(lostWithout(parts, ["node-1"])).toBeNull();
  expect(lostWithout(parts, ["node-1", "node-3"])).toMatch(
    /^of 3 state (replica|master)s 1 would be left, and 2 are needed$/,
  );
});
