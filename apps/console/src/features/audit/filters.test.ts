import { expect, test } from "vitest";
import { listInput, noFilters, readFilters, writeFilters } from "./filters.ts";

test("the URL determines the query, and invalid values are ignored", () => {
  const filters = readFilters(new URLSearchParams("actor=ada&from=2026-02-31x&to=2026-03-01&before=-4&role=admin"));
  expect(filters).toEqual({ ...noFilters, actor: "ada", to: "2026-03-01" });
  expect(writeFilters(filters)).toBe("?actor=ada&to=2026-03-01");
  expect(writeFilters(noFilters)).toBe("");
});

test("the last day is included in full, in the user's time zone", () => {
  const { from, to } = listInput({ ...noFilters, from: "2026-03-01", to: "2026-03-01" });
  expect([from, to]).toEqual([new Date(2026, 2, 1).toISOString(), new Date(2026, 2, 2).toISOString()]);
});
