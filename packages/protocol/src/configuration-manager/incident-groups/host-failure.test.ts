import type { FeedFact } from "@redoubt/shared";
import { expect, test } from "vitest";
import { closed, discard, MINUTE, node, opened, server, Reported } from "./feed.test-support.ts";
import { NODE_REMOVED } from "./signals.ts";

const onHosts = () => new Reported(undefined, { hasSeveralMachines: true });
const changed = (fact: FeedFact, fields: object): FeedFact => ({ ...fact, ...fields }) as FeedFact;
const silent = (name: string) => changed(server(name, "up", "down"), { cause: "silent for 6.0 s" });
const failover = (id: string, at = "node-2") => changed(opened(id, "failover"), { node: at });
const late = changed(discard("e-1"), { node: "node-2", cause: "a deadline passed (timeout): no answer" });
const hung = changed(late, { verdict: "convicted" });
const subjects = (told: Reported) => told.pass(30 * MINUTE).notices.map(({ subject }) => subject.replace(/ \(.*/, ""));
const ONE_ALERT = ["[warning] node-2 is down", "[resolved] node-2 is down"];

test("a lost host is one alert with the timeouts, failovers and silent servers that come before and after it", () => {
  const told = onHosts().at(1, late).at(2, hung).at(3, failover("f-1")).at(5, silent("r-1"));
  told.at(7, node("down")).at(8, silent("m-1"), failover("f-2")).at(35, closed("f-1", "failover"));
  told.at(100, node("up")).at(105, server("r-1", "starting", "up"), server("m-1", "starting", "up"));
  expect(subjects(told)).toEqual(ONE_ALERT);
  const host = [...told.saved.values()].map((saved) => JSON.parse(saved)).find(({ partOf }) => partOf === null);
  expect(JSON.stringify(host.causes)).toMatch(/e-1 discarded[\s\S]*failover f-1[\s\S]*r-1 is down[\s\S]*m-1 is down/);
});

test("so is the active manager's host, which its successor finds silent only later", () => {
  const told = onHosts().at(8, failover("manager"), late, hung).at(9, failover("regulator")).at(14, node("down"));
  told.at(38, closed("manager", "failover"), closed("regulator", "failover")).at(60, node("up"));
  expect(subjects(told)).toEqual(ONE_ALERT);
});

test("the nodes of one machine are one alert", () => {
  const all = (to: "up" | "down") =>
    [1, 2, 3].map((n) => changed(node(to), { node: `node-${n}`, ...(to === "down" && { machine: "10.0.0.1" }) }));
  const told = onHosts().at(5, silent("r-1"));
  told.at(6, ...all("down")).at(60, ...all("up"), server("r-1", "starting", "up"));
  expect(subjects(told)).toEqual(["[warning] Host 10.0.0.1 is down", "[resolved] Host 10.0.0.1 is down"]);
});

test("the incident stays open while a server of the host has not come back", () => {
  const told = onHosts().at(5, silent("r-1")).at(6, node("down")).at(60, node("up"));
  expect(subjects(told)).toEqual(ONE_ALERT.slice(0, 1));
});

test("it is resolved although one of its servers had an incident of its own just before", () => {
  const told = onHosts()
    .at(0, server("r-1", "up", "down"))
    .at(2, server("r-1", "starting", "up"));
  told.at(10, node("down"), silent("r-1")).at(20, node("up"), server("r-1", "starting", "up"));
  expect(subjects(told).at(-1)).toBe(ONE_ALERT[1]);
});

test("removing the lost host resolves it", () => {
  const removed = changed(closed("n", "node-down"), { subject: "node-2", resolution: NODE_REMOVED });
  expect(subjects(onHosts().at(6, node("down")).at(90, removed))).toEqual(ONE_ALERT);
});

test("it hides neither a wrong result on that host nor a failover on another", () => {
  const wrong = changed(hung, { severity: "critical" });
  const told = onHosts().at(0, node("down")).at(1, wrong, failover("f-1", "node-3"));
  expect(subjects(told.pass(20)).slice(0, 3)).toEqual([
    "[warning] node-2 is down",
    "[critical] e-1 returned a wrong result",
    "[warning] failover f-1",
  ]);
});

test("a crash is reported at once, and a failover on one machine too", () => {
  expect(
    onHosts()
      .at(0, server("r-1", "up", "down"))
      .pass(1).stages,
  ).toEqual(["opened"]);
  expect(new Reported().at(0, failover("f-1")).pass(1).stages).toEqual(["opened"]);
});
