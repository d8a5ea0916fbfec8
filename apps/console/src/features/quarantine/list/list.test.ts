import { createLoader } from "nuqs/server";
import { describe, expect, it } from "vitest";
import { filterParsers, listInput, matchesFilters, writeFilters } from "./filters.ts";
import { holdRows } from "./held-rows.ts";
import { byDeadline, decidableIn, neighbourOf, nextAfter, offsetFor, renderedRows, rowsLoaded } from "./queue.ts";
import { newIn, selectedIn, toggled, withGroups } from "./selection";

const readFilters = createLoader(filterParsers);
const noFilters = readFilters("");

describe("filters in the URL", () => {
  it("survive a round trip", () => {
    const filters = {
      ...noFilters,
      by: "payload",
      check: "conserves",
      finding: "bug",
      state: "confirmed",
      reason: "leak",
      client: "a&b=c",
    } as const;
    expect(readFilters(writeFilters(filters))).toEqual(filters);
    expect(writeFilters(noFilters)).toBe("");
  });
  it("ignore unknown values", () => {
    expect(readFilters("?state=gone&reason=x&limit=1e9")).toEqual(noFilters);
  });
  it("limit the requests that a decision on all with one payload takes", () => {
    const request = { finding: "bug", reason: "leak", operation: "pay", check: "sum", client: "shop-a", host: "::1" };
    const others = { finding: "rule", reason: "crash", operation: "x", check: "x", client: "shop-b", host: "x" };
    for (const [name, other] of Object.entries(others)) {
      const filters = readFilters({ [name]: request[name as keyof typeof request] });
      const matches = [request, { ...request, [name]: other }].map((each) => matchesFilters(filters, each));
      expect(matches, name).toEqual([true, false]);
    }
  });
  it("default to all undecided requests", () => {
    expect(listInput(noFilters)).toMatchObject({ by: "request", offset: 0 });
    expect(listInput(noFilters).states).toEqual(["new", "claimed", "waiting-second"]);
    expect(listInput({ ...noFilters, state: "all" })).not.toHaveProperty("states");
  });
});

describe("holdRows", () => {
  const row = (key: string, state = "new") => ({ key, state });
  it("lets new rows appear when nobody is in the table", () => {
    expect(holdRows(null, [row("b"), row("a")])).toEqual({ rows: [row("b"), row("a")], waiting: 0 });
  });
  it("moves and removes nothing under the pointer, counts what waits, and still updates contents", () => {
    const frozen = [row("b"), row("a")];
    expect(holdRows(frozen, [row("d"), row("c"), row("b", "claimed")])).toEqual({
      rows: [row("b", "claimed"), row("a")],
      waiting: 2,
    });
  });
});

it("rows that move up into the loaded part of a long list are not new", () => {
  const rows = (...keys: string[]) => keys.map((key) => ({ key }));
  expect(holdRows(rows("a", "b"), rows("new", "b", "c"), true).waiting).toBe(1);
});

const group = (undecidedIds: string[], rejected = 0) => ({ undecidedIds, rejected, states: {} });

it("a request that joins a ticked row is new, and is selected only on request", () => {
  const selection = toggled(new Map(), group(["decided", "small"]));
  const row = group(["small", "large"]);
  expect([selectedIn(selection, row), newIn(selection, row)]).toEqual([["small"], 1]);
  expect(selectedIn(withGroups(selection, [row]), row)).toEqual(["small", "large"]);
  expect(selectedIn(toggled(selection, row), row)).toEqual([]);
  expect(selectedIn(selection, group(["large"]))).toEqual([]);
});

it("a sender can be unblocked without a run only if its request is not held", () => {
  expect([...withGroups(new Map(), [group(["held"]), group(["rejected"], 1)])]).toEqual([
    ["held", { mayUnblock: false }],
    ["rejected", { mayUnblock: true }],
  ]);
});

describe("the queue", () => {
  const row = (requestId: string, state = "new") => ({
    requestIds: [requestId],
    undecidedIds: state === "released" ? [] : [requestId],
    first: { requestId, state },
  });
  it("has loaded the rows that it renders, wherever it is scrolled to", () => {
    for (let first = 0; first < 5_000; first++) {
      const [from, to] = renderedRows(first, 2_000);
      expect(offsetFor(first) <= from && to <= offsetFor(first) + rowsLoaded, String(first)).toBe(true);
    }
  });
  it("steps to the neighbouring rows, and from an unlisted request to the first", () => {
    const rows = [row("a"), row("b")];
    expect([neighbourOf(rows, "a", 1), neighbourOf(rows, "b", -1), neighbourOf(rows, "x", 1)]).toEqual(["b", "a", "a"]);
    expect([neighbourOf(rows, "b", 1), neighbourOf(rows, "a", -1)]).toEqual([undefined, undefined]);
  });
  it("leads from a decision to the next request that is still undecided", () => {
    expect(decidableIn([row("a", "released"), row("b", "waiting-second"), row("c")])).toEqual(["c"]);
    expect(nextAfter("b", ["a", "b", "c", "d"], ["new", "a", "d"])).toBe("d");
    expect(nextAfter("d", ["a", "d"], ["a", "d"])).toBe("a");
    expect(nextAfter("a", ["a"], ["a"])).toBeUndefined();
  });
  it("puts the group with the earliest deadline first", () => {
    const rows = [null, "2027-01-02T00:00:00Z", "2027-01-01T00:00:00Z"].map((heldUntil) => ({ first: { heldUntil } }));
    expect(byDeadline(rows)).toEqual([rows[2], rows[1], rows[0]]);
  });
});
