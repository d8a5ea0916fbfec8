import { expect, test } from "vitest";
import { policies } from "./policies.ts";
import { SurgeServers } from "./surge-servers.ts";

test.each([
  ["state-replica", 3, ["a", "b"]],
  ["state-master", 3, ["a", "b"]],
  ["state-master", 1, []],
] as const)(
  "of the temporary servers of %s with a degree of %i, %j need no history",
  async (component, size, names) => {
    let wanted: number = size;
    const surge = new SurgeServers({
      wantedOf: () => wanted,
      plan: async () => ({ steps: ["a", "b"].map((server) => ({ action: "start", server })) }),
      apply: async () => (wanted += 2),
    } as never);
    await surge.begin(component);
    surge.take([{ component, deciderKind: "policy", decidedBy: policies.surgeStart.name }] as never);
    expect(surge.withoutHistory).toEqual(names);
    surge.take([{ component, deciderKind: "person", decidedBy: "ada" }] as never);
    expect(surge.withoutHistory).toEqual([]);
  },
);
