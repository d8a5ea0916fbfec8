import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { HostReach } from "./host-reach.ts";
import { type LeaseParts, ManagerLease } from "./lease.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

async function holder() {
  const state = {
    renew: (async () => ({ backupReadyAgoMs: 100 })) as LeaseParts["store"]["renew"],
    reachesMajority: true,
    events: [] as string[],
  };
  const lease = new ManagerLease({
    store: {
      claim: async () => ({ isGranted: true, epoch: 5 }),
      renew: (...call) => state.renew(...call),
      release: async () => void state.events.push("released"),
      prune: async () => undefined,
    },
    server: "configuration-manager-1",
    node: "node-1",
    reachesMajority: () => state.reachesMajority,
    onLost: (reason) => state.events.push(reason),
  });
  await lease.acquire(async () => undefined);
  await vi.advanceTimersByTimeAsync(30_000);
  expect([lease.isHeld, state.events]).toEqual([true, []]);
  return Object.assign(state, { lease });
}

test("a holder whose renewals hang stops a second before the database's eight are over", async () => {
  const state = await holder();
  state.renew = () => new Promise(() => undefined);
  await vi.advanceTimersByTimeAsync(6_900);
  expect(state.lease.isHeld).toBe(true);
  await vi.advanceTimersByTimeAsync(100);
  expect([state.lease.isHeld, state.events]).toEqual([false, [expect.stringContaining("could not be renewed")]]);
});

test("a slow answer extends the lease only from the time of its question", async () => {
  const state = await holder();
  let answer = (): void => undefined;
  state.renew = () => {
    state.renew = () => Promise.reject(new Error("connection refused"));
    return new Promise((resolve) => {
      answer = () => resolve({ backupReadyAgoMs: 100 });
    });
  };
  await vi.advanceTimersByTimeAsync(6_000);
  answer();
  await vi.advanceTimersByTimeAsync(1_900);
  expect(state.events).toEqual([]);
  await vi.advanceTimersByTimeAsync(100);
  expect(state.events).toEqual([expect.stringContaining("connection refused")]);
});

test("a holder stops at once when the database has ended its lease", async () => {
  const state = await holder();
  state.renew = async () => undefined;
  await vi.advanceTimersByTimeAsync(1_000);
  expect([state.lease.isHeld, state.events]).toEqual([false, [expect.stringContaining("is over")]]);
});

test("a holder that is cut off from the hosts resigns only for a backup that reaches them", async () => {
  const state = await holder();
  state.reachesMajority = false;
  state.renew = async () => ({ backupReadyAgoMs: Number.POSITIVE_INFINITY });
  await vi.advanceTimersByTimeAsync(30_000);
  expect(state.events).toEqual([]);
  state.renew = async () => ({ backupReadyAgoMs: 100 });
  await vi.advanceTimersByTimeAsync(1_000);
  expect(state.events).toEqual(["released", expect.stringContaining("cut off")]);
});

test("a majority is counted in hosts, and a pause of the manager is no silence of theirs", () => {
  const agents = ["a", "a", "a", "b", "c"].map(
    (address, index) => ({ server: `node-${index}`, component: "node-agent", address, port: 1 }) as const,
  );
  const reach = new HostReach();
  for (const node of ["node-0", "node-1", "node-2"]) reach.heard(node, 0);
  expect(reach.isMajority(agents, 0)).toBe(false);
  reach.heard("node-3", 0);
  const answers = [20_000, 21_000, 22_000, 23_000].map((now) => reach.isMajority(agents, now));
  expect(answers).toEqual([true, true, true, false]);
});
