import { expect, test } from "vitest";
import { describeShortage } from "./missing-slots.ts";

test("a shortage names the nodes that are down, unless they could not run the server anyway", () => {
  const needed = { component: "configuration-manager", missing: 1 } as const;
  expect(describeShortage({ ...needed, cause: "closed" }, { downNodes: [{ name: "a" }, { name: "b" }] })).toEqual({
    title: "Cannot start 1 configuration manager: 2 nodes are down",
    detail: expect.stringContaining("No agent reports from a, b"),
  });
  expect(describeShortage(needed, { downNodes: [{ name: "a", roles: ["execution-server"] }] }).title).toBe(
    "Additional nodes needed: no room for 1 configuration manager",
  );
});
