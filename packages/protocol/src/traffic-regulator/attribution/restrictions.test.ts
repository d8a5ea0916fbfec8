import { expect, test } from "vitest";
import { Site } from "../site.test-support.ts";
import { type Dispatched, fails, Stage, starving } from "../stage.test-support.ts";

const fresh = (count: number): string[] => Array.from({ length: count }, (_, index) => `fresh-${index}`);
const statusesOf = (site: Site, exchanges: string[]) => exchanges.map((exchange) => site.status(exchange));

function restricted(): Site {
  const site = new Site();
  site.establish("old");
  site.call({ as: "first", text: "bad" });
  return site;
}

test("twenty fresh accounts that repeat and vary a failing input cost one server, also across a restart", () => {
  const site = restricted();
  for (const [index, as] of fresh(20).entries()) {
    if (index === 10) site.restart(site.checkpoint());
    site.work(500);
    expect(site.call({ as, text: `bad ${index % 3}` }).status).toBe(403);
  }
  expect(site.discards).toBe(1);
});

test("failing requests that arrive while the first is being attributed wait for the result", () => {
  const site = new Site();
  site.isStalled = true;
  const exchanges = [site.send({ as: "first", text: "bad" })];
  site.work(200);
  exchanges.push(...fresh(7).map((as) => site.send({ as, text: `bad ${as}` })));
  site.work(200);
  site.isStalled = false;
  site.work(3_000);
  expect(statusesOf(site, exchanges)).toEqual(Array(8).fill(403));
  expect(site.discards).toBe(1);
});

test("the victims of one poisoned object cost one server, although they are established", () => {
  const site = new Site();
  const users = ["a", "b", "c", "d"];
  for (const as of users) site.establish(as);
  site.poisoned.add("article");
  for (const as of users) expect(site.call({ as, object: "article" }).status).toBe(403);
  expect(site.discards).toBe(1);
});

test("a full lane answers 503 at once, and established callers do not need it", () => {
  const site = restricted();
  site.isStalled = true;
  const exchanges = fresh(12).map((as) => site.send({ as }));
  expect(statusesOf(site, exchanges).filter((status) => status === 503)).toHaveLength(3);
  const started = site.now;
  expect([site.call({ as: "old" }).status, site.call({ as: "new", operation: "get" }).status]).toEqual([200, 200]);
  expect(site.now - started).toBeLessThan(100);
  site.work(2_500);
  site.isStalled = false;
  site.work(500);
  expect(statusesOf(site, exchanges).filter((status) => status === 200)).toHaveLength(9);
});

test("a request that was shed has no effect, and its retry is served under the same key", () => {
  const site = restricted();
  site.isStalled = true;
  const slow = site.send({ as: "slow" });
  const waiting = site.send({ as: "waiting", key: "k" });
  site.work(4_100);
  expect([site.status(slow), site.status(waiting)]).toEqual([undefined, 503]);
  expect(site.responses.get(waiting)?.headers["retry-after"]).toBe("2");
  site.isStalled = false;
  site.work(1_000);
  expect(site.call({ as: "waiting", key: "k" }).status).toBe(200);
});

test("an account that was made during the attack takes the lane, however many requests it has sent", () => {
  const site = restricted();
  site.establish("sybil");
  site.call({ as: "sybil", text: "bad too" });
  expect(site.discards).toBe(1);
});

test("the restriction ends ten minutes after the last failure", () => {
  const site = restricted();
  site.pass(600_000);
  const before = site.shadowRuns.length;
  expect(site.call({ as: "new" }).status).toBe(200);
  expect(site.shadowRuns).toHaveLength(before);
});

test("a failed request whose shadow runs stay inconclusive is closed without blame, and gets no second attempt", () => {
  const stage = new Stage();
  const request = stage.dispatch("alice", { object: "a" }, { key: "k" });
  stage.answerAll(request, { verdict: fails() });
  for (let round = 0; round < 100; round++) {
    const run = stage.shadowRuns.pop();
    if (run) stage.executionFailed(run, "refused");
    stage.heartbeat();
    stage.pass(1_000);
  }
  stage.decide({ kind: "closed", requestId: request.requestId, home: request.ticket.body.home });
  expect(stage.dispatches).toHaveLength(1);
  expect(stage.factsOf("quarantined")).toMatchObject([{ evidence: { blamed: false } }]);
  expect(stage.status(stage.admit("alice", { object: "a" }, { key: "k" }))).toBe(503);
});

test.each(["journal", "checkpoint"])(
  "a failed request starts with a shadow run after a restart from the %s",
  (from) => {
    const stage = new Stage();
    const request = stage.dispatch("alice", { object: "a" });
    stage.answerAll(request, { verdict: fails() });
    stage.restart(from === "checkpoint" ? stage.checkpoint() : undefined);
    stage.pass(500);
    stage.message("state-master-1", {
      kind: "outcomes",
      outcomes: [{ requestId: request.requestId, outcome: { kind: "unknown" } }],
    });
    stage.pass(100);
    expect(stage.dispatches).toHaveLength(1);
    expect((stage.shadowRuns.at(-1) as Dispatched).ticket.body.regulatorEpoch).toBe(stage.core.epoch);
  },
);

test("fresh accounts that go on to other operations cost no further server, and honest ones are served there", () => {
  const site = new Site();
  site.isStalled = true;
  const exchanges = [site.send({ as: "first", text: "bad" })];
  site.work(200);
  exchanges.push(site.send({ as: "second", operation: "move", text: "bad" }));
  exchanges.push(...fresh(5).map((as) => site.send({ as, operation: "add" })));
  site.work(200);
  site.isStalled = false;
  site.work(3_000);
  expect([statusesOf(site, exchanges), site.discards]).toEqual([[403, 403, 200, 200, 200, 200, 200], 1]);
  site.isStalled = true;
  expect(site.call({ as: "later", operation: "add" }).status).toBe(200);
});

test("the backlog after a discarded server is not shed, but a later one is", () => {
  const refusedOfBurst = (afterMs: number): number => {
    const site = restricted();
    site.work(afterMs);
    const before = site.dispatches.length;
    const exchanges = Array.from({ length: 800 }, () => site.send({ as: "old", operation: "get" }));
    site.pass(100);
    for (const dispatched of site.dispatches.slice(before, before + 5)) {
      site.answerAll(dispatched);
      site.pass(200);
    }
    return statusesOf(site, exchanges).filter((status) => status === 429).length;
  };
  expect(refusedOfBurst(0)).toBe(0);
  expect(refusedOfBurst(30_000)).toBeGreaterThan(250);
});

test("when the backlog of a failover looks like an overload, nobody is refused", () => {
  const site = restricted();
  site.call({ as: { client: "alice" }, operation: "get" });
  site.processor = starving;
  const read = (as: string, index: number) => site.send({ as, operation: "get", address: `198.51.100.${index}` });
  fresh(16).forEach(read);
  for (let passed = 0; passed < 3_000; passed += 200) {
    site.heartbeat();
    site.pass(200);
  }
  expect(site.factsOf("machineSlow")).toHaveLength(1);
  const exchanges = [read("new", 20), read("old", 21), site.send({ as: { client: "alice" }, operation: "get" })];
  site.work(500);
  expect(statusesOf(site, exchanges)).toEqual([200, 200, 200]);
});
