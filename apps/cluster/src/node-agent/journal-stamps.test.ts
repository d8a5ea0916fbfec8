import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { useScratch } from "../adapters/testing/scratch.test-support.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { JournalStamps } from "./journal-stamps.ts";

const scratch = useScratch();
const order = { server: "traffic-regulator-1", component: "traffic-regulator" } as const;
const journal = (): string => dataLayout(scratch.path).journal("a", order.server);
const stampsOf = (cluster = "ours"): JournalStamps => new JournalStamps({ data: scratch.path, cluster, node: "a" });

async function started(): Promise<void> {
  mkdirSync(journal(), { recursive: true });
  writeFileSync(join(journal(), "0000000001.segment"), "");
  expect(await stampsOf().admit(order, [])).toBeUndefined();
}

test("another cluster's journal and an older copy are refused every time, unless they are to be emptied", async () => {
  await started();
  expect(await stampsOf("theirs").admit(order, [])).toContain("belongs to the cluster ours");
  cpSync(journal(), join(scratch.path, "older"), { recursive: true });
  await stampsOf().advance(order.server);
  cpSync(join(scratch.path, "older"), journal(), { recursive: true });
  for (const _attempt of [1, 2]) expect(await stampsOf().admit(order, [])).toContain("is an older copy");
  expect(await stampsOf().admit({ ...order, rebuild: "move 1" }, [])).toBeUndefined();
});

test("a lost journal is refused only if no other regulator has a copy", async () => {
  await started();
  rmSync(journal(), { recursive: true });
  expect(await stampsOf().admit(order, [order])).toContain("is missing or empty");
  expect(await stampsOf().admit(order, [{ ...order, server: "traffic-regulator-2" }])).toBeUndefined();
  expect(stampsOf().revisions()).toEqual({});
});

test("links that a server leaves in its journal are not followed", async () => {
  await started();
  const target = join(scratch.path, "target");
  writeFileSync(target, "kept");
  rmSync(join(journal(), "stamp.json"));
  for (const name of ["stamp.json", "stamp.json.new"]) symlinkSync(target, join(journal(), name));
  expect(await stampsOf().admit(order, [])).toBeUndefined();
  expect(readFileSync(target, "utf8")).toBe("kept");
});
