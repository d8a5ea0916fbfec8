import { createLoader } from "nuqs/server";
import { expect, test } from "vitest";
import { type BlockFilters, blockFilters, matches } from "./filters.ts";
import { causeTitle, liftCommand, orderCommand } from "./words.ts";

const attack = [{ requestId: "ab12", reason: "acceptance-test" }];
const blocks = [
  { kind: "client", name: "mallory", causes: attack },
  { kind: "client", name: "user:7", causes: attack },
  { kind: "address", name: "2001:db8:0:0::/64", causes: attack },
  { kind: "address", name: "198.51.100.0/24", causes: [{ requestId: null, reason: "by ada: scanner" }] },
] as const;

test.each<[Partial<BlockFilters>, string[]]>([
  [{ text: "MALL" }, ["mallory"]],
  [{ text: "scanner" }, ["198.51.100.0/24"]],
  [{ text: "198.51.100.77" }, ["198.51.100.0/24"]],
  [{ text: "198.51.101.77" }, []],
  [{ type: "user" }, ["user:7"]],
  [{ type: "address", source: "quarantine" }, ["2001:db8:0:0::/64"]],
  [{ source: "manual" }, ["198.51.100.0/24"]],
])("the filter %j, read back from the URL, finds %j", (given, names) => {
  const filters = createLoader(blockFilters)(given);
  expect(blocks.filter((block) => matches(filters, block, block.causes)).map(({ name }) => name)).toEqual(names);
});

test("a detected cause has a title, and a typed one is shown as typed, sanitised", () => {
  expect(causeTitle("acceptance-test")).toBe("Acceptance test");
  expect(causeTitle("by ada: \u202eexe")).toBe("by ada: ‹U+202E›exe");
});

test("a command to copy contains no shell syntax from user input", () => {
  expect(orderCommand("block", "192.0.2.1", "--for 1h")).toContain("block add 192.0.2.1 --for 1h");
  expect(orderCommand("block", "x; reboot", "--for 1h")).toContain("block add NAME --for 1h");
  expect(liftCommand("unblock", { kind: "client", name: "user:$(reboot)" })).toContain("block remove NAME --client");
});
