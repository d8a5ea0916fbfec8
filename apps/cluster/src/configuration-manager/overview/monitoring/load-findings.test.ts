import type { CallerClass, LoadReport } from "@redoubt/shared";
import { expect, test } from "vitest";
import { loadFindings } from "./load-findings.ts";

const figures = (name: string, heldBackSeconds: number, of: CallerClass = "new") => ({
  name,
  heldBackSeconds,
  class: of,
  costPerSecond: 1,
  requestsPerSecond: 1,
  refusedPerSecond: 0,
  waiting: 1,
});
const titlesOf = (load: Partial<LoadReport>) =>
  loadFindings({ load: { classes: [], callers: [], operations: [], ...load } }).map(({ title }) => title);

test("an incident names a caller or a class, but not a short burst or a client's bulk job", () => {
  expect(titlesOf({ callers: [figures("user:bob", 5), figures("user:ann", 0)] })).toEqual([
    "user:bob is being held back",
  ]);
  expect(titlesOf({ classes: [figures("new", 9)], callers: [figures("user:a", 1), figures("user:b", 1)] })).toEqual([
    "New accounts are being held back",
  ]);
  expect(titlesOf({ callers: [figures("user:bob", 4), figures("importer", 60, "client")] })).toEqual([]);
});

test("an incident names the addresses whose passwords wait", () => {
  const passwords = { waiting: 90, heldBackSeconds: 6, addressCount: 90, addresses: ["192.0.2.1"] };
  expect(loadFindings({ passwords })).toMatchObject([{ detail: expect.stringContaining("192.0.2.1") }]);
  expect(loadFindings()).toEqual([]);
});
