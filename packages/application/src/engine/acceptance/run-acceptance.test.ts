import { expect, test } from "vitest";
import { z } from "zod";
import { must } from "../../authoring/combinators.ts";
import { TestKit } from "../../test-kit/cluster/test-kit.ts";

const count = z.strictObject({ count: z.int() });
const access = [{ object: "counter/1", mode: "write", complete: true } as const];
const kit = new TestKit({
  contract: {
    name: "counters",
    title: "Counters",
    version: 1,
    objects: { counter: { key: "{id}", schema: count } },
    operations: { set: { title: "Set", input: z.strictObject({}), output: count, access } },
  },
  execution: {},
  acceptance: {
    set: { accept: must("signed-in", ({ user }: { user: string | null }) => user !== null) },
    $invariants: { counter: { natural: (value: { count: number }) => value.count >= 0 } },
    $policies: { counter: { read: true, change: ({ user }: { user: string }) => user === "ada" } },
  },
});

test("of several faults, the verdict names the one whose check comes first", () => {
  const right = { schema: 1, operation: "set", object: "counter/1", body: 1, count: 1, user: "ada" };
  const faults = [
    ["object-schema", { schema: 2 }],
    ["operation", { operation: "reset" }],
    ["access-template", { object: "counter/2" }],
    ["reply-schema", { body: 0.5 }],
    ["invariant", { count: -1 }],
    ["signed-in", { user: "" }],
    ["policy", { user: "eve" }],
  ] as const;
  const verdictWith = (given: readonly (typeof faults)[number][]) => {
    const made = Object.assign({}, right, ...given.map(([, fault]) => fault).reverse());
    return kit.judge({
      operation: made.operation,
      applicationVersion: "",
      input: {},
      principal: made.user ? `user:${made.user}` : "client",
      now: 0,
      reads: [],
      writes: [{ object: made.object, before: { count: 0 }, after: { count: made.count }, afterSchema: made.schema }],
      reply: { status: 200, body: { count: made.body } },
    });
  };
  for (const [at, [check]] of faults.entries()) expect(verdictWith(faults.slice(at))).toMatchObject({ check });
  expect(verdictWith([])).toEqual({ pass: true });
});
