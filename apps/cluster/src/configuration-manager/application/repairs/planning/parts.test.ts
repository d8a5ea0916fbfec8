import { compileContract, StoredData } from "@redoubt/application/internal";
import { canonicalJson } from "@redoubt/shared";
import { expect, test } from "vitest";
import { z } from "zod";
import { partsOf } from "./parts.ts";
import { emptyPlan, Planner } from "./planner.ts";

const SLOTS = 300;
const nameOf = (id: number): string => `slot/${1_000 + id}`;
const slotAt = (start: number) => ({ start, end: start + 2 });
const compiled = compileContract({
  name: "slots",
  title: "Slots",
  version: 1,
  objects: {
    slot: {
      key: "{id}",
      schema: z.object({ start: z.int(), end: z.int() }),
      noOverlap: { apart: { range: ["start", "end"] } },
    },
  },
  operations: { ping: { title: "Ping", input: z.object({}), output: z.null(), access: [] } },
  genesis: Array.from({ length: 2 * SLOTS }, (_, id) => ({ object: nameOf(id), value: slotAt(10 * id) })),
});
if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
const version = { hash: "slots", contract: compiled.value, data: new StoredData(compiled.value) };
const stored = new Map(version.contract.genesis.map(({ object, value }) => [object, { bytes: canonicalJson(value) }]));

/** Moves the first slots to these starts. */
function partsFor(starts: readonly number[], violation?: { object: string; name: string }) {
  const overlay = starts.map(
    (start, id) =>
      [
        nameOf(id),
        { recorded: canonicalJson(slotAt(10 * id)), repaired: canonicalJson(slotAt(start)), by: "" },
      ] as const,
  );
  const plan = { ...emptyPlan({ version: version.hash, removed: [], earlier: [], cursor: "1.0" }), overlay };
  const unused = () => expect.unreachable("nothing is re-executed or upgraded");
  const ports = {
    valuesAt: async () => stored,
    versionOf: () => version,
    deriveKey: () => undefined,
    violation: async () => violation,
    replay: unused,
    upgrade: unused,
  };
  return partsOf(new Planner(plan, ports), version, 1, false);
}

test("objects that exchange ranges are written in the same part", async () => {
  const parts = await partsFor(Array.from({ length: 2 * SLOTS }, (_, id) => 10 * ((id + SLOTS) % (2 * SLOTS)) + 1));
  expect(parts.length).toBeGreaterThan(1);
  expect(parts.flat()).toHaveLength(2 * SLOTS);
});

test("a repair that would violate an invariant is refused with its name", async () => {
  await expect(partsFor([11])).rejects.toThrow('invariant "apart": slot/1000 overlaps slot/1001');
  await expect(partsFor([1], { object: "slot/1000", name: "even" })).rejects.toThrow(
    'slot/1000 would violate the invariant "even"',
  );
});
