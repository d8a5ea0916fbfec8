import type { ChangeDescription } from "@redoubt/shared";
import { expect, test } from "vitest";
import { awaitPendingChanges } from "./pending-changes.ts";

/** The admission times of a replica's pending changes, when it is asked for the nth time. */
type Replica = (asked: number) => number[] | Promise<never>;

/** Always has three changes pending, of which one is verified between two questions. */
const busy: Replica = (asked) => [asked, asked + 1, asked + 2];
const idle: Replica = () => [];
const stuck: Replica = () => [1];
const silent: Replica = () => new Promise(() => {});

async function questionsTo(replicas: Replica[], waitMs = Infinity) {
  const names = replicas.map((_, index) => `state-replica-${index + 1}`);
  const asked = replicas.map(() => 0);
  const pendingOn = async (name: string, { to = Infinity }) => {
    const index = names.indexOf(name);
    asked[index] = (asked[index] ?? 0) + 1;
    const times = (await replicas[index]?.(asked[index])) ?? [];
    return times.filter((at) => at <= to).map((admittedAt) => ({ admittedAt }) as ChangeDescription);
  };
  expect(await awaitPendingChanges({ replicas: names, pendingOn }, waitMs)).toBe(waitMs > 0);
  return asked;
}

test("asks an idle cluster once", async () => {
  expect(await questionsTo([idle, idle, idle])).toEqual([1, 1, 1]);
});

test("waits for the changes that were pending at the start, and not for later ones", async () => {
  expect(await questionsTo([busy])).toEqual([4]);
});

test.each(Object.entries({ idle, stuck, silent }))(
  "a replica that seems %s does not change the wait",
  async (_, faulty) => {
    const [, ...ofHonest] = await questionsTo([faulty, busy, busy]);
    expect(Math.max(...ofHonest)).toBe(4);
  },
);

test("gives up, and says so, while the masters verify nothing", async () => {
  expect(await questionsTo([stuck, stuck, stuck], 0)).toEqual([1, 1, 1]);
});
