import { once } from "node:events";
import { statSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
import { type HeartbeatParts, OutsideHeartbeat } from "./outside-heartbeat.ts";
import { heartbeatSettingsSchema } from "./types.ts";

afterEach(() => void vi.useRealTimers());

async function setUp() {
  const state = { status: 200, isServing: true, hasDatabase: true, beats: 0, incidents: [] as string[] };
  const monitor = createServer((_request, response) => {
    state.beats++;
    response.writeHead(state.status, { connection: "close" }).end();
  }).listen(0, "127.0.0.1");
  await once(monitor, "listening");
  const origin = `http://127.0.0.1:${(monitor.address() as AddressInfo).port}`;
  const parts: HeartbeatParts = {
    secretsFolder: testFolder(),
    database: { answering: () => (state.hasDatabase ? Promise.resolve(null as never) : Promise.reject(new Error())) },
    incidents: {
      report: async ({ title }) => void state.incidents.push(title),
      close: async () => void state.incidents.splice(0),
    },
    isServing: () => state.isServing,
  };
  const heartbeat = new OutsideHeartbeat(parts);
  onTestFinished(() => {
    heartbeat.close();
    monitor.close();
  });
  const settings = { address: `${origin}/ping/secret-token`, intervalSeconds: 60 };
  return { state, parts, heartbeat, origin, settings, file: join(parts.secretsFolder, "heartbeat.json") };
}

/** Lets time pass second by second until the condition holds. */
const eventually = (check: () => void) =>
  vi.waitFor(
    () => {
      vi.advanceTimersByTime(1_000);
      check();
    },
    { interval: 2, timeout: 10_000 },
  );

test("it is sent at once and repeatedly, keeps its URL secret, and survives a restart", async () => {
  const { state, parts, heartbeat, origin, settings, file } = await setUp();
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  expect(await heartbeat.set(settings)).toMatchObject({ address: `${origin}/…`, problem: null });
  expect(statSync(file).mode & 0o777).toBe(0o600);
  await eventually(() => expect(state.beats).toBe(3));
  heartbeat.close();
  const next = new OutsideHeartbeat(parts);
  await next.open();
  expect(state.beats).toBe(4);
  expect(await next.set(null)).toBeNull();
});

test.each([
  ["isServing", "not sent: the cluster is not serving"],
  ["hasDatabase", "not sent: the manager's database is unavailable, so alerts cannot be sent"],
] as const)("it is held back while %s is false, and resumes", async (condition, problem) => {
  const { state, heartbeat, settings } = await setUp();
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  state[condition] = false;
  expect(await heartbeat.set(settings)).toMatchObject({ lastSentAt: null, problem });
  await vi.advanceTimersByTimeAsync(600_000);
  expect(state.beats).toBe(0);
  state[condition] = true;
  await eventually(() => expect(heartbeat.show()?.problem).toBeNull());
});

test("a monitor that rejects it is an incident from the third failure until one is accepted", async () => {
  const { state, heartbeat, origin, settings } = await setUp();
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  state.status = 404;
  expect((await heartbeat.set(settings))?.problem).toBe("404 Not Found");
  expect(state.incidents).toEqual([]);
  await eventually(() => expect(state.incidents).toEqual([`Heartbeats to ${origin}/… are failing`]));
  state.status = 200;
  await eventually(() => expect(state.incidents).toEqual([]));
});

test("bad settings are refused, and a damaged file is shown as a problem", async () => {
  for (const bad of [{ address: "ftp://127.0.0.1/" }, { address: "http://127.0.0.1/", intervalSeconds: 1 }])
    expect(heartbeatSettingsSchema.safeParse(bad).success).toBe(false);
  const { heartbeat, file } = await setUp();
  writeFileSync(file, "{");
  await heartbeat.open();
  expect(heartbeat.show()?.problem).toContain("heartbeat.json is invalid");
});
