import { createServer, type Socket } from "node:net";
import { afterEach, expect, test } from "vitest";
import { freePort } from "../../adapters/testing/free-port.ts";
import { LeaderLock, type LeaderLockParts } from "./leader-lock.ts";

const locks: LeaderLock[] = [];

afterEach(async () => {
  await Promise.all(locks.splice(0).map((lock) => lock.leave()));
});

function lockAt(port: number, parts: Partial<LeaderLockParts> = {}): LeaderLock {
  const lock = new LeaderLock({
    port,
    mayTake: () => true,
    silentMs: Number.POSITIVE_INFINITY,
    onSilent: () => undefined,
    ...parts,
  });
  locks.push(lock);
  return lock;
}

test("one manager at a time holds the lock, and the next gets it as soon as it is released", async () => {
  const port = await freePort();
  const [first, second, third] = [lockAt(port), lockAt(port), lockAt(port)];
  expect([await first.tryTake(), await second.tryTake()]).toEqual([true, false]);
  const taken: string[] = [];
  const turns = [second.take().then(() => taken.push("second")), third.take().then(() => taken.push("third"))];
  await first.leave();
  await Promise.race(turns);
  expect(taken).toHaveLength(1);
  await (taken[0] === "second" ? second : third).leave();
  await Promise.all(turns);
  expect(taken.toSorted()).toEqual(["second", "third"]);
});

test("nobody takes the lock during a cluster shutdown", async () => {
  let isEnding = true;
  const lock = lockAt(await freePort(), { mayTake: () => !isEnding });
  expect(await lock.tryTake()).toBe(false);
  const turn = lock.take();
  isEnding = false;
  await turn;
  expect(await lockAt(await freePort()).tryTake()).toBe(true);
});

test("a silent lock holder is reported, and one that sends heartbeats is not", async () => {
  const port = await freePort();
  const living = lockAt(port);
  await living.tryTake();
  const wronged: string[] = [];
  const nextOfLiving = lockAt(port, { silentMs: 1_500, onSilent: () => wronged.push("who lives") }).take();
  // The kernel accepts connections for a frozen process.
  const frozenPort = await freePort();
  const frozen = createServer((socket) => socket.on("error", () => undefined).resume());
  await new Promise<void>((resolve) => frozen.listen(frozenPort, "127.0.0.1", resolve));
  const connected = new Promise<Socket>((resolve) => frozen.once("connection", resolve));
  const turn = new Promise<void>((resolve) => {
    const next = lockAt(frozenPort, {
      silentMs: 3_000,
      onSilent: () => {
        frozen.close();
        void connected.then((socket) => socket.destroy());
      },
    });
    void next.take().then(resolve);
  });
  await turn;
  expect(wronged).toEqual([]);
  await living.leave();
  await nextOfLiving;
});
