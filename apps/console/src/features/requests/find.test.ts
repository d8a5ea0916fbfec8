import { expect, test } from "vitest";
import { matchNames, type Named, onlyMatch, wantedBy } from "./find.ts";

const id = "ab12cd".padEnd(64, "0");

test("distinguishes a full id, a prefix as tables show it, and an object name", () => {
  expect(wantedBy(` ${id.toUpperCase()} `)).toEqual({ kind: "request", requestId: id });
  expect(wantedBy("ab12cd34…")).toEqual({ kind: "beginning", beginning: "ab12cd34" });
  expect(wantedBy("account/7")).toEqual({ kind: "object", object: "account/7" });
});

test.each(["", "ab12", "<img>", "../etc", "zzzzzz"])("%s is no guess but a question back", (typed) => {
  expect(wantedBy(typed).kind).toBe("unclear");
});

test("a prefix finds a request only if it is unique", () => {
  const other = "ab12ce".padEnd(64, "0");
  expect(onlyMatch("ab12cd", [{ requestId: id }, { requestId: id }, { requestId: null }])).toEqual({ requestId: id });
  expect(onlyMatch("ab12c", [{ requestId: id }, { requestId: other }])).toHaveProperty("sentence");
  expect(onlyMatch("ffffff", [{ requestId: id }])).toHaveProperty("sentence");
});

test("an exact name wins over longer ones, and a kind distinguishes equal names", () => {
  const all: Named[] = [
    { kind: "node", name: "node-1" },
    { kind: "node", name: "node-10" },
    { kind: "client", name: "node-1" },
    { kind: "server", name: "state-replica-2" },
  ];
  expect(matchNames(" Replica-2 ", all)).toEqual([all[3]]);
  expect(matchNames("node-1", all)).toEqual([all[0], all[2]]);
  expect(matchNames("client node-1", all)).toEqual([all[2]]);
  expect(matchNames("", all)).toEqual([]);
});
