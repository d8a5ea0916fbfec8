import type { CallerClass, LoadPolicy } from "@redoubt/shared";
import { expect, test } from "vitest";
import { InFlight } from "./in-flight.ts";
import { Scheduler, type Turn } from "./scheduler.ts";

interface Load {
  name: string;
  class: CallerClass;
  connections: number;
  /** How long each request occupies the cluster. */
  ms: number;
  thinkMs?: number;
  /** Each connection is a caller of its own, and counts as established after three replies. */
  isMany?: boolean;
  /** The replicas count nothing, as for a slow handler. */
  isSmall?: boolean;
}

/** Ten seconds of a cluster that serves one request at a time, in order. The figures are of the second half. */
function run(loads: Load[], policies: LoadPolicy[] = []) {
  const scheduler = new Scheduler<Turn>();
  scheduler.callers.policies.configure(policies);
  const seen = new Map(loads.map((load) => [load, { times: [] as number[], shed: 0 }]));
  const all = loads.flatMap((load) => Array.from({ length: load.connections }, () => ({ load, replies: 0 })));
  const due = new Map([[0, [...all.keys()]]]);
  const connectionOf = ({ request }: Turn) => all[Number(request.exchange)] as (typeof all)[number];
  const again = ({ request }: Turn, at: number) => due.set(at, [...(due.get(at) ?? []), Number(request.exchange)]);
  const running: { turn: Turn; endsAt: number }[] = [];
  let now = 0;
  const start = (turn: Turn) => {
    scheduler.start(turn, turn, now);
    running.push({ turn, endsAt: (running.at(-1)?.endsAt ?? now) + connectionOf(turn).load.ms });
  };
  const figuresOf = (turn: Turn) => seen.get(connectionOf(turn).load) as { times: number[]; shed: number };
  const shed = (turn: Turn) => {
    figuresOf(turn).shed++;
    again(turn, now + 1_000);
  };
  const send = (index: number) => {
    const { load, replies } = all[index] as (typeof all)[number];
    const request = { exchange: `${index}`, address: "", operation: "any", inputText: "" };
    const of = load.class === "new" && replies >= 3 ? "established" : load.class;
    const turn = scheduler.arrive(request, load.isMany ? `${load.name}${index}` : load.name, of, `${index}`, now);
    if (scheduler.mayStart(turn, now)) start(turn);
    else scheduler.enqueue(turn, 500, now).forEach(shed);
  };
  const end = (turn: Turn) => {
    const { ms, isSmall, thinkMs = 0 } = connectionOf(turn).load;
    scheduler.end(turn, now, { work: isSmall ? 0 : 1_000 * (ms - 1), replyCharacters: 0, kind: "read" });
    connectionOf(turn).replies++;
    if (now >= 5_000) figuresOf(turn).times.push(now - turn.arrivedAt);
    again(turn, now + thinkMs);
  };
  for (; now < 10_000; now++) {
    if (running[0]?.endsAt === now) end(running.shift()?.turn as Turn);
    due.get(now)?.forEach(send);
    if (scheduler.isReviewDue(now))
      scheduler.review(now, { waitMaxMs: 8_000, hasBacklog: false, isSetAside: () => false }).forEach(shed);
    for (let turn = scheduler.next(now); turn; turn = scheduler.next(now)) start(turn);
  }
  const figures = [...seen].map(([{ ms }, { times, shed }]) => ({
    slowestMs: Math.max(...times),
    share: (times.length * ms) / 5_000,
    shed,
  }));
  return { figures, report: scheduler.callers.report(now) };
}

const ann: Load = { name: "ann", class: "established", connections: 1, ms: 2, thinkMs: 50 };

test.each<Load>([
  { name: "a crawler", class: "anonymous", connections: 60, ms: 20 },
  { name: "an established user", class: "established", connections: 30, ms: 40 },
  { name: "many established users", class: "established", connections: 30, ms: 30, isMany: true },
  { name: "a client with cheap requests", class: "client", connections: 700, ms: 2 },
  { name: "a caller of a slow handler", class: "client", connections: 20, ms: 40, isSmall: true },
  { name: "many addresses", class: "anonymous", connections: 700, ms: 2, isMany: true },
  { name: "new accounts that would establish themselves", class: "new", connections: 500, ms: 2, isMany: true },
])("beside $name, a light caller hardly waits; alone, that load gets the whole cluster", (load) => {
  const { figures, report } = run([ann, load]);
  const [light, heavy] = figures;
  expect(light?.slowestMs).toBeLessThanOrEqual(45);
  expect(light?.shed).toBe(0);
  expect(heavy?.share).toBeGreaterThan(0.5);
  const heldBack = report.callers.filter(({ heldBackSeconds }) => heldBackSeconds > 0).map(({ name }) => name);
  expect([heldBack[0], heldBack.includes("ann")]).toEqual([expect.stringContaining(load.name), false]);
  expect(run([load]).figures[0]?.share).toBeGreaterThan(0.98);
});

test("an anonymous caller cannot get a client with a key held back", () => {
  const { report } = run([
    { ...ann, class: "anonymous" },
    { name: "shop", class: "client", connections: 100, ms: 2 },
  ]);
  expect(report.callers[0]).toMatchObject({ name: "shop", heldBackSeconds: 0, waiting: 0 });
});

test.each([
  { bursting: ["bob"], light: ["ann"], started: [1] },
  { bursting: ["bob", "eve", "max"], light: ["ann"], started: [1, 1, 1] },
  { bursting: ["bob"], light: [], started: [16] },
])("a burst of $bursting after a very cheap request starts $started at once beside $light", (each) => {
  const scheduler = new Scheduler<Turn>();
  const send = (name: string, characters: number, now: number) => {
    const request = { exchange: "", address: "", operation: "any", inputText: "x".repeat(characters) };
    const turn = scheduler.arrive(request, name, "established", "", now);
    if (scheduler.mayStart(turn, now)) scheduler.start(turn, turn, now);
    else scheduler.enqueue(turn, 500, now);
    return turn;
  };
  for (const name of each.light) scheduler.end(send(name, 5_000, 0), 0);
  // Such as the check of a token.
  for (const name of each.bursting) scheduler.end(send(name, 0, 0), 0);
  scheduler.review(50, { waitMaxMs: 8_000, hasBacklog: false, isSetAside: () => false });
  for (let count = 0; count < 30; count++) for (const name of each.bursting) send(name, 1_600_000, 60);
  const running = each.bursting.map((name) => scheduler.callers.of(name, "established", 60).running);
  expect(running).toEqual(each.started);
});

test("a weight of three gives three times the share", () => {
  const loads = ["a", "b"].map((name): Load => ({ name, class: "client", connections: 100, ms: 10 }));
  expect(run(loads, [{ scope: "caller", name: "a", weight: 3 }]).figures[0]?.share).toBeCloseTo(0.75, 1);
});

test("the pause after a large request does not hold up a much smaller one", () => {
  const inFlight = new InFlight(1);
  inFlight.add(1, 0, 0);
  const large = inFlight.add(80, 80, 0);
  inFlight.remove(large, 200);
  inFlight.answered(large, 80, "write", 200);
  expect([80, 9].map((cost) => inFlight.hasRoomForHeavy(cost, true, 300))).toEqual([false, true]);
});

test.each([
  { size: 80, others: 1, pauseMs: 200 },
  { size: 80, others: 5, pauseMs: 1_000 },
  { size: 80, others: 50, pauseMs: 2_000 },
  { size: 9, others: 50, pauseMs: 200 },
  { size: 2, others: 50, pauseMs: 0 },
])(
  "100 ms of a request of size $size beside $others others cause a pause of $pauseMs ms",
  ({ size, others, pauseMs }) => {
    const inFlight = new InFlight(1);
    for (let count = 0; count < others; count++) inFlight.add(0.1, 0, 0);
    const heavy = inFlight.add(size, size, 0);
    inFlight.remove(heavy, 100);
    inFlight.answered(heavy, size, "write", 100);
    expect(Math.max(0, inFlight.pausedUntil - 100)).toBe(pauseMs);
  },
);

test.each([
  [true, 2_000],
  [false, 5_000],
])("steady users who queued up during a stall recover (known as a failover: %s)", (hasBacklog, withinMs) => {
  const scheduler = new Scheduler<Turn>();
  const [stallsAt, resumesAt] = [2_000, 7_000];
  let running: { turn: Turn; endsAt: number }[] = [];
  let waitedAt = 0;
  for (let now = 0; now < 25_000; now += 8) {
    const start = (turn: Turn) => {
      scheduler.start(turn, turn, now);
      // Most users only read, which needs no execution server. Beside them the others look heavy.
      const isStuck = now >= stallsAt && now < resumesAt && Number(turn.caller.name) >= 40;
      running.push({ turn, endsAt: isStuck ? resumesAt : now + (now < 100 ? 1 : 100) });
    };
    const isOver = ({ endsAt }: { endsAt: number }) => endsAt <= now;
    for (const { turn } of running.filter(isOver))
      scheduler.end(turn, now, {
        work: Number(turn.caller.name) % 2 ? 8_000 : 1_000,
        replyCharacters: 0,
        kind: "read",
      });
    running = running.filter((each) => !isOver(each));
    const request = { exchange: "", address: "", operation: "any", inputText: "" };
    const turn = scheduler.arrive(request, `${(now / 8) % 50}`, "established", "", now);
    if (scheduler.mayStart(turn, now)) start(turn);
    else scheduler.enqueue(turn, 4_000, now);
    if (scheduler.isReviewDue(now)) scheduler.review(now, { waitMaxMs: 8_000, hasBacklog, isSetAside: () => false });
    for (let turn = scheduler.next(now); turn; turn = scheduler.next(now)) start(turn);
    if (scheduler.waiting > 0) waitedAt = now;
  }
  expect(waitedAt - resumesAt).toBeLessThan(withinMs);
});

test("a client with a few small requests is not shed when two thirds of all requests become slow", () => {
  const scheduler = new Scheduler<Turn>();
  let running: { turn: Turn; endsAt: number }[] = [];
  let idle = [...Array<string>(12).fill("shop"), "bystander"];
  let longestWaitMs = 0;
  let started = 0;
  for (let now = 0; now < 40_000; now += 10) {
    const start = (turn: Turn) => {
      scheduler.start(turn, turn, now);
      longestWaitMs = Math.max(longestWaitMs, now - turn.arrivedAt);
      running.push({ turn, endsAt: now + (now < 1_000 || started++ % 3 === 0 ? 10 : 1_000) });
    };
    for (const { turn } of running.filter(({ endsAt }) => endsAt <= now)) {
      scheduler.end(turn, now, { work: 1_000, replyCharacters: 0, kind: "write" });
      idle.push(turn.caller.name);
    }
    running = running.filter(({ endsAt }) => endsAt > now);
    for (const name of idle) {
      const turn = scheduler.arrive(
        { exchange: "", address: "", operation: "any", inputText: "" },
        name,
        "client",
        "",
        now,
      );
      if (scheduler.mayStart(turn, now)) start(turn);
      else scheduler.enqueue(turn, 4_000, now);
    }
    idle = [];
    if (scheduler.isReviewDue(now))
      expect(scheduler.review(now, { waitMaxMs: 8_000, hasBacklog: false, isSetAside: () => false })).toHaveLength(0);
    for (let turn = scheduler.next(now); turn; turn = scheduler.next(now)) start(turn);
  }
  expect(longestWaitMs).toBeLessThanOrEqual(4_000);
});
