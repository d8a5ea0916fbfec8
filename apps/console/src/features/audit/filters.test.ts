import { createLoader } from "nuqs/server";
import { expect, test } from "vitest";
import { filterParsers, listInput } from "./filters.ts";

const inputOf = (query: string) => listInput(createLoader(filterParsers)(query));

test("the URL determines the query, and invalid values are ignored", () => {
  expect(inputOf("?actor=ada&from=2026-13-31&to=x&before=-4&role=admin")).toEqual({ limit: 200, actor: "ada" });
});

test("the last day is included in full, in the user's time zone", () => {
  const { from, to } = inputOf("?from=2026-03-01&to=2026-03-01");
  expect([from, to]).toEqual([new Date(2026, 2, 1).toISOString(), new Date(2026, 2, 2).toISOString()]);
});
