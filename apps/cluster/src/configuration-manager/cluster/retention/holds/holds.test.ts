import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { DAY_MS } from "./deletion-rate.ts";
import { Holds } from "./holds.ts";
import { placeSchema } from "./placed.ts";
import type { Erasable, WaitingErasure } from "./types.ts";

const HOUR_MS = 3_600_000;
const START = Date.UTC(2030, 0, 1, 12);
const ADMIN = { name: "admin" };

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["Date"], now: START });
  onTestFinished(() => void vi.useRealTimers());
});

const deleted = (object: string, deletedAt = Date.now(), deletedBy = "web"): WaitingErasure => ({
  object,
  through: 1,
  deletedAt,
  deletedBy,
  dueAt: deletedAt + 30 * DAY_MS,
});

function cluster() {
  const settings = new Map<string, unknown>();
  const groups: object[] = [];
  const reports: { id: string; kind: string; title: string; openedAt: Date }[] = [];
  const rejected: { object: string; principal: string }[] = [];
  const open = new Set<string>();
  const store = {
    settings: {
      get: async (key: string) => structuredClone(settings.get(key)),
      set: async (key: string, value: unknown) => void settings.set(key, value),
    },
    incidents: { openOfKinds: async () => reports },
    incidentGroups: { open: async () => groups as never },
  };
  const start = () =>
    new Holds({
      windowMs: DAY_MS,
      database: { answering: (work) => work(store) },
      incidents: { report: async ({ key }) => void open.add(key), close: async (key) => void open.delete(key) },
      copies: {
        holdsOn: async () => [],
        involvedBy: async (principals) => rejected.filter(({ principal }) => principals.includes(principal)),
      },
      effects: { keysNeeded: async () => [] },
    });
  const holds = start();
  return {
    holds,
    start,
    open,
    rejected,
    reports,
    settings,
    incident(headline: { about?: string; path?: string; topics: string[] }, subjects: string[] = []) {
      const full = { title: "Trouble.", path: "/", ...headline };
      groups.push({ openedAt: new Date(), state: { headline: full, findings: [{ headline: full }], subjects } });
    },
    async held(...erasables: Erasable[]) {
      return [...(await start().on(erasables)).keys()];
    },
    historyFrom: async () => (await holds.ofHistory())[0]?.historyFrom,
    /** Deletes so many objects, a second apart. */
    async remove(count: number) {
      const batch = Array.from({ length: count }, (_, index) => deleted(`user/${index}`, Date.now() + index * 1_000));
      vi.setSystemTime(Date.now() + count * 1_000);
      await holds.count(batch);
      return batch;
    },
  };
}

describe("an open incident", () => {
  test.each([
    ["a failed mail", { about: "effects-undelivered", topics: ["application"] }],
    ["a full disk", { about: "disk-low", topics: ["capacity"] }],
    ["a dead node", { topics: ["availability"] }],
    ["a hold", { about: "erasure-held", topics: ["application"] }],
  ])("about %s keeps nothing", async (_, headline) => {
    const { incident, held, historyFrom } = cluster();
    incident(headline);
    expect([await held(deleted("user/a")), await historyFrom()]).toEqual([[], undefined]);
  });

  test("about a request that a rule holds keeps only its sender's data", async () => {
    const { incident, held, historyFrom } = cluster();
    incident({ path: "/quarantine/1", topics: ["reviews"] }, ["user:ada", "127.0.0.1", "pay"]);
    expect(await held(deleted("user/ada"), deleted("user/bob"))).toEqual(["user/ada"]);
    expect(await historyFrom()).toBeUndefined();
  });

  test("about an attack keeps what its sender deleted, and the history, from one window before", async () => {
    const { incident, held, historyFrom } = cluster();
    incident({ path: "/quarantine/1", topics: ["reviews", "attacks"] }, ["mallory"]);
    const by = (object: string, daysAgo: number) => deleted(object, START - daysAgo * DAY_MS, "mallory");
    expect(await held(by("user/new", 0.5), by("user/old", 2), deleted("user/other"))).toEqual(["user/new"]);
    expect(await historyFrom()).toBe(START - DAY_MS);
  });

  test("about an intrusion keeps all recent deletions, also after the incident has expired", async () => {
    const { reports, held } = cluster();
    reports.push({ id: "a", kind: "intrusion-suspected", title: "Intrusion", openedAt: new Date() });
    expect(await held(deleted("user/new"), deleted("user/old", START - 2 * DAY_MS))).toEqual(["user/new"]);
  });
});

describe("an administrator's hold", () => {
  const place = (holds: Holds, input: object) =>
    holds.place(placeSchema.parse({ reason: "a lawsuit", ...input }), ADMIN);

  test("keeps what it names until it is lifted, also for the next manager", async () => {
    const { holds, held, historyFrom } = cluster();
    const { id } = await place(holds, { users: ["ada"], objects: ["file/7"], historyFrom: "2029-01-01T00:00:00Z" });
    const all = [
      ...["user/ada", "note/ada/1", "file/7", "file/8", "user/adam"].map((object) => deleted(object)),
      deleted("file/9", START, "user:ada"),
    ];
    expect(await held(...all)).toEqual(["user/ada", "note/ada/1", "file/7", "file/9"]);
    expect(await historyFrom()).toBe(Date.UTC(2029, 0, 1));
    await holds.lift(id as string, ADMIN);
    expect([await held(...all), await historyFrom()]).toEqual([[], undefined]);
    await expect(holds.lift(id as string, ADMIN)).rejects.toThrow("There is no hold 1");
  });

  test("on a user keeps the objects that their verified and rejected requests involve, until it is lifted", async () => {
    const { holds, rejected } = cluster();
    const { id } = await place(holds, { users: ["eve"] });
    holds.involve([{ object: "user/ada", principal: "user:eve" }]);
    rejected.push({ object: "user/bob", principal: "user:eve" }, { object: "user/cy", principal: "user:bob" });
    const held = async () => [...(await holds.on(["ada", "bob", "cy"].map((user) => deleted(`user/${user}`)))).keys()];
    expect([await holds.users(), await held()]).toEqual([["user:eve"], ["user/ada", "user/bob"]]);
    await holds.lift(id as string, ADMIN);
    expect([await holds.users(), await held()]).toEqual([[], []]);
  });

  test("is refused if all holds together would name more than 10 000 users", async () => {
    const { holds } = cluster();
    const users = (hold: number) => Array.from({ length: 1_000 }, (_, index) => `u${hold}-${index}`);
    for (let hold = 0; hold < 10; hold++) await place(holds, { users: users(hold) });
    await place(holds, { users: ["u0-0"] });
    await expect(place(holds, { users: ["eve"] })).rejects.toThrow("users: all holds together may name 10000");
  });

  test("is not lost when two are placed at once", async () => {
    const { holds } = cluster();
    await Promise.all([place(holds, { all: true }), place(holds, { users: ["ada"] })]);
    expect((await holds.list()).map(({ id, keeps }) => `${id} ${keeps}`)).toEqual([
      "1 everything",
      "2 the data of user:ada, and the objects that their requests involve",
    ]);
  });

  test.each([{}, { all: true, users: ["ada"] }, { users: ["ada@example.org"] }])("is refused as %j", (input) =>
    expect(placeSchema.safeParse({ reason: "a lawsuit", ...input }).success).toBe(false),
  );

  test("is reported a week before it delays an erasure", async () => {
    const { holds } = cluster();
    await place(holds, { users: ["ada"] });
    const waiting = [deleted("user/ada"), deleted("user/bob")];
    const titlesOn = async (day: number) => {
      vi.setSystemTime(START + day * DAY_MS);
      await holds.review(waiting);
      return holds.findings.map(({ title }) => title);
    };
    expect(await titlesOn(22)).toEqual([]);
    expect(await titlesOn(23)).toEqual(["A hold will delay an erasure that is due at 2030-01-31T12:00:00.000Z"]);
    expect((await holds.list())[0]?.delays).toEqual({ objects: 1, dueAt: "2030-01-31T12:00:00.000Z" });
  });

  test("that cannot be read stops erasure", async () => {
    const { holds, settings } = cluster();
    settings.set("holds", { placed: "damaged" });
    await expect(holds.on([deleted("user/ada")])).rejects.toThrow();
  });
});

describe("deletions", () => {
  test("open an incident when there are unusually many, and are kept until the hold is lifted", async () => {
    const { holds, remove, held, open, historyFrom } = cluster();
    const early = await remove(20);
    await holds.count(early);
    expect([...open]).toEqual([]);
    await remove(1);
    const others = [deleted("user/before", START - 2 * DAY_MS), deleted("user/after", START + DAY_MS)];
    expect([[...open], await held(early[0] as Erasable, ...others)]).toEqual([["unusual-deletions"], ["user/0"]]);
    expect(await historyFrom()).toBeLessThan(START);
    await holds.lift("1", ADMIN);
    await remove(10);
    expect([[...open], await held(...early)]).toEqual([[], []]);
  });

  test("of a large service are usual once they have been accepted, until they rise fivefold", async () => {
    const { holds, remove, open } = cluster();
    await remove(300);
    await holds.lift("1", ADMIN);
    for (let day = 1; day <= 10; day++) {
      vi.setSystemTime(START + day * DAY_MS);
      await remove(300);
    }
    await remove(1_200);
    expect([...open]).toEqual([]);
    await remove(1);
    expect([...open]).toEqual(["unusual-deletions"]);
  });

  test("do not become usual by going on", async () => {
    const { remove, held } = cluster();
    let last: Erasable[] = [];
    for (let day = 0; day < 10; day++) {
      vi.setSystemTime(START + day * DAY_MS);
      last = await remove(50);
    }
    expect(await held(...last)).toHaveLength(50);
  });

  test("are judged by when they happened, not when the manager finds them", async () => {
    const { holds, open } = cluster();
    await holds.count(Array.from({ length: 90 }, (_, index) => deleted(`user/${index}`, START - index * 4 * HOUR_MS)));
    expect([...open]).toEqual([]);
  });
});
