import { afterAll, beforeAll, beforeEach, expect, test, vi } from "vitest";
import { usePostgres } from "../testing/postgres.test-support.ts";
import { startTimeoutMs } from "../testing/test-postgres.ts";
import { type AuthClient, createAuthClient, LogInEvents, listenForLogIns } from "./index.ts";

const postgres = usePostgres();
let url: string;
let client: AuthClient;
let events: LogInEvents;

const at = (time: string) => new Date(`2026-01-02T${time}Z`);
const browser = "a browser\0\uD800";

beforeAll(async () => {
  url = await postgres.database("auth");
  client = createAuthClient(url);
  events = new LogInEvents(client);
}, startTimeoutMs);

afterAll(() => client.$disconnect(), startTimeoutMs);

beforeEach(async () => {
  await client.logInEvent.deleteMany();
});

test("user events are available immediately, oldest first, until removed", async () => {
  const ada = { person: "ada@example.org", role: "admin", address: "127.0.0.1", browser };
  await events.add({ ...ada, at: at("10:00:30"), action: "login.end", sentence: "logged out" });
  await events.add({ ...ada, at: at("10:00:10"), action: "login.accept", sentence: "by password" });
  const found = await events.due(at("10:00:30"), 10);
  expect(found).toMatchObject([
    { ...ada, browser: "a browser\uFFFD\uFFFD", action: "login.accept", sentences: { "by password": 1 } },
    { action: "login.end", sentences: { "logged out": 1 } },
  ]);
  await events.remove(found[0]?.id ?? "");
  expect(await events.due(at("10:00:30"), 10)).toMatchObject([{ action: "login.end" }]);
});

test("failed logins from one address in one minute are one counted event, due when the minute ends", async () => {
  const wrong = { address: "10.0.0.1", browser, sentence: "wrong password for ada@example.org" };
  const times = ["10:00:00", "10:00:20", "10:00:59.999"].map(at);
  await Promise.all(times.map((time) => events.refuse({ ...wrong, at: time })));
  await events.refuse({ ...wrong, at: at("10:00:30"), sentence: "nobody has that e-mail address" });
  await events.refuse({ ...wrong, at: at("10:01:00") });
  expect(await events.due(at("10:00:59.999"), 10)).toEqual([]);
  expect(await events.due(at("10:01:00"), 10)).toMatchObject([
    {
      action: "login.refuse",
      person: "",
      address: "10.0.0.1",
      sentences: { "wrong password for ada@example.org": 3, "nobody has that e-mail address": 1 },
    },
  ]);
});

test("a flood from many addresses against many users stays small", async () => {
  for (let index = 0; index < 30; index += 1)
    await events.refuse({ at: at("10:00:00"), address: `10.0.0.${index}`, browser, sentence: "wrong password" });
  const found = await events.due(at("10:01:00"), 100);
  expect(found).toHaveLength(11);
  expect(found.find(({ address }) => address === "others")?.sentences).toEqual({ "wrong password": 20 });
  for (let index = 0; index < 30; index += 1)
    await events.refuse({ at: at("11:00:00"), address: "10.0.0.1", browser, sentence: `wrong password for ${index}` });
  const last = (await events.due(at("11:01:00"), 100)).at(-1)?.sentences ?? {};
  expect(Object.keys(last)).toHaveLength(21);
  expect(last).toMatchObject({ others: 10 });
});

test("listeners are notified of successful and failed logins", async () => {
  const listener = { onEvent: vi.fn(), onEnd: vi.fn() };
  const end = await listenForLogIns(url, listener);
  const from = { at: at("10:00:00"), address: "10.0.0.1", browser, sentence: "by password" };
  await events.add({ ...from, person: "ada@example.org", role: "admin", action: "login.accept" });
  await events.refuse(from);
  await expect.poll(() => listener.onEvent.mock.calls.length, { timeout: 10_000 }).toBe(2);
  await end();
  await expect.poll(() => listener.onEnd.mock.calls.length).toBe(1);
});

test("expired sessions go with the next event", async () => {
  const session = (id: string, ms: number) => ({ id, token: id, expiresAt: new Date(Date.now() + ms) });
  const sessions = { create: [session("expired", -1_000), session("valid", 600_000)] };
  await client.user.create({ data: { id: "ada", name: "Ada", email: "ada@example.org", sessions } });
  await events.remove("any");
  expect(await client.session.findMany({ select: { id: true } })).toEqual([{ id: "valid" }]);
});
