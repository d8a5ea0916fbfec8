import type { FeedEvent, FeedFact } from "@redoubt/shared";
import { afterAll, beforeAll, expect, test } from "vitest";
import { DATABASE_START_MS, quietLog, startTestDatabase, type TestDatabase } from "../testing/manager-database.ts";
import { ManagerFeed } from "./feed.ts";

let manager: TestDatabase;
beforeAll(async () => {
  manager = await startTestDatabase();
}, DATABASE_START_MS);
afterAll(() => manager.stop(), DATABASE_START_MS);

const fact = (node: string): FeedFact => ({
  kind: "node.state",
  severity: "info",
  node,
  from: "up",
  to: "down",
  cause: "test",
});
const nodeOf = (event: FeedEvent): string => (event.kind === "node.state" ? event.node : "");

test("events are numbered without gaps and published in the order in which they were recorded", async () => {
  const reported: number[] = [];
  const stop = manager.feed.subscribe(({ number }) => reported.push(number));
  const recorded = await Promise.all(Array.from({ length: 20 }, (_, index) => manager.feed.record(fact(`n${index}`))));
  stop();
  const numbers = recorded.flat().map(({ number }) => number);
  expect(numbers).toEqual(numbers.map((_, index) => (numbers[0] as number) + index));
  expect(reported).toEqual(numbers);
  expect(recorded.flat().map(nodeOf)).toEqual(Array.from({ length: 20 }, (_, index) => `n${index}`));
});

test("a reader gets everything after its cursor, from memory and from the database alike", async () => {
  await manager.feed.record(fact("a"), fact("b"), fact("c"));
  const { latest } = manager.feed;
  const successor = new ManagerFeed(manager.database, quietLog);
  successor.open(await manager.database.readOpening());
  expect(successor.latest).toBe(latest);
  for (const feed of [manager.feed, successor])
    expect((await feed.since(latest - 3, 100)).map(nodeOf)).toEqual(["a", "b", "c"]);
  await successor.record(fact("d"));
  expect((await successor.since(latest - 1, 100)).map(nodeOf)).toEqual(["c", "d"]);
});

test("an event outside the catalogue is dropped and does not block later ones", async () => {
  const wrong = { ...fact("x"), node: "" };
  const [events, next] = await Promise.all([manager.feed.record(wrong), manager.feed.record(fact("y"))]);
  expect(events).toEqual([]);
  expect(next.map(nodeOf)).toEqual(["y"]);
});

test("what a manager had recorded before it was killed is not recorded again by the next one", async () => {
  await manager.feed.recordOnce("regulator 7:1000", fact("e"), fact("f"));
  const { latest } = manager.feed;
  const successor = new ManagerFeed(manager.database, quietLog);
  successor.open(await manager.database.readOpening());
  expect(await successor.recordOnce("regulator 7:1000", fact("e"), fact("f"))).toEqual([]);
  const next = await successor.recordOnce("regulator 8:1001", fact("g"));
  expect(next.map(({ number }) => number)).toEqual([latest + 1]);
  expect((await successor.since(latest - 2, 100)).map(nodeOf)).toEqual(["e", "f", "g"]);
  expect(Object.keys((await successor.since(latest - 2, 1))[0] ?? {}).sort()).toEqual(
    Object.keys(next[0] ?? {}).sort(),
  );
});

test("a backup manager opens the records as its predecessor left them", async () => {
  const { next, url, feed } = manager;
  await next.warmUp(url);
  const [last] = await feed.record(fact("h"));
  next.start();
  expect((await next.opening).feed.latest).toBe(last?.number);
  const successor = new ManagerFeed(next, quietLog);
  successor.open(await next.opening);
  expect(await successor.record(fact("i"))).toMatchObject([{ number: Number(last?.number) + 1 }]);
  await next.stop();
});
