import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { useScratch } from "../adapters/testing/scratch.test-support.ts";
import { dataLayout } from "../runtime/data-layout.ts";
import { announceRestart } from "./planned-restart.ts";
import { Supplies, type SupplyParts } from "./supplies.ts";

const scratch = useScratch();

test("a regulator waits for the manager's secrets, except after an upgrade's restart", async () => {
  const layout = dataLayout(scratch.path);
  mkdirSync(join(scratch.path, "run"));
  writeFileSync(layout.fetchedFiles, "[]");
  const server = { environment: { data: scratch.path }, layout, log: { warn: vi.fn() }, manager: undefined };
  const supplies = new Supplies({ server, host: { isJoined: true, hasOthers: true } } as unknown as SupplyParts);
  const order = { server: "traffic-regulator-1", component: "traffic-regulator", settings: {} } as never;
  await expect(supplies.prepare(order, () => false)).rejects.toThrow("no longer configured");
  announceRestart(scratch.path);
  await expect(supplies.prepare(order, () => false)).resolves.toBeUndefined();
});
