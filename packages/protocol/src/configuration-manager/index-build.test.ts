import { expect, test } from "vitest";
import { BUILD_START, dropIndexes } from "./index-build.ts";

test("a drop deletes every object once, in steps that each need few journal records", () => {
  const objects = Array.from({ length: 20_000 }, (_, at) => `$unique/${String(at).padStart(5, "0")}`);
  const slotOf = (object: string): number => (Number(object.slice(-5)) * 7_919) % 100;
  const steps = dropIndexes({ prefixes: ["$unique/"], progress: BUILD_START, now: () => 0 });
  const calls: (readonly string[])[] = [];
  for (let next = steps.next(); !next.done;) {
    const step = next.value;
    if (step.kind === "call") calls.push(step.names);
    const page =
      step.kind === "list" ? objects.filter((each) => each > step.query.after).slice(0, step.query.limit) : [];
    next = steps.next(
      step.kind === "call"
        ? { kind: "done", key: "k", reply: { serial: 1, done: step.names.length, conflicts: [] } }
        : { markerVersion: 1, slot: 100, objects: page, slots: page.map(slotOf) },
    );
  }
  expect(calls.flat().sort()).toEqual(objects);
  expect(Math.max(...calls.map((names) => new Set(names.map(slotOf)).size))).toBeLessThan(6);
});
