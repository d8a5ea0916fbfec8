import { expect, test } from "vitest";
import { chipLabel } from "../overview/topology/chip-label.ts";
import { matchNames, type Named, wantedBy } from "./find.ts";

const id = "ab12cd".padEnd(64, "0");

test("distinguishes a full id, a prefix as tables show it, and an object name", () => {
  expect(wantedBy(` ${id.toUpperCase()} `)).toEqual({ kind: "request", requestId: id });
  expect(wantedBy("ab12cd34…")).toEqual({ kind: "beginning", beginning: "ab12cd34" });
  expect(wantedBy("account/7")).toEqual({ kind: "object", object: "account/7" });
});

test.each(["", "ab12", "<img>", "../etc", "zzzzzz"])("%s is no guess but a question back", (typed) => {
  expect(wantedBy(typed).kind).toBe("unclear");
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

test.each([
  ["replica 1", "state-replica-1"],
  ["State replica 1", "state-replica-1"],
  ["server replica 10", "state-replica-10"],
  ["execution 1", "execution-server-1"],
  ["test 1", "acceptance-test-server-1"],
  ["node 1", "node-1"],
])("%j, as a page spells it, finds %s", (typed, name) => {
  const servers = (["state-replica", "execution-server", "acceptance-test-server"] as const).flatMap((component) =>
    [1, 10].map((number) => ({ name: `${component}-${number}`, component })),
  );
  const all: Named[] = [
    ...["node-1", "node-10"].map((each): Named => ({ kind: "node", name: each })),
    ...servers.map((server): Named => ({ kind: "server", name: server.name, label: chipLabel(server) })),
  ];
  expect(matchNames(typed, all).map((each) => each.name)).toEqual([name]);
});
