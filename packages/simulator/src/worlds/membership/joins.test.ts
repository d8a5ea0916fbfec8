import { expect, test } from "vitest";
import { checkOneEffect } from "../../checkers/clients/one-effect.ts";
import { nodeHasher } from "../../hasher.test-support.ts";
import { checkWorld, planWorld, runSeed } from "../../scenario.ts";
import { World } from "../../world.ts";
import { JOIN_WORLDS, withRetries } from "./joins.ts";

const TIMEOUT_MS = 120_000;

test.each([
  ["a lying witness and supplier", "joins-liars", 1],
  ["crashes between the steps", "joins-crashes", 2],
  ["a moving horizon", "joins-horizons", 1],
] as const)(
  "a replica joins from a snapshot despite %s, and ends with all history",
  (_what, world, seed) => {
    const { violations, faults } = runSeed(seed, nodeHasher, { alter: JOIN_WORLDS[world] });
    expect(violations).toEqual([]);
    expect(faults.snapshotJoins).toBeGreaterThan(0);
  },
  TIMEOUT_MS,
);

test("while one of three replicas lacks history, the next one replays it, and nobody writes a snapshot for it", {
  timeout: TIMEOUT_MS,
}, () => {
  const { violations, faults } = runSeed(2, nodeHasher, { alter: JOIN_WORLDS["joins-in-turn"] });
  expect(violations).toEqual([]);
  expect(faults).toMatchObject({ wipes: 3, snapshotsBuilt: 2, snapshotJoins: 1, historiesGathered: 1 });
});

test("a retry of a request from before the snapshot gets the first reply", { timeout: TIMEOUT_MS }, () => {
  const world = new World(withRetries(planWorld(1, nodeHasher)));
  world.run();
  const replies = world.clients.at(-1)?.history.map(({ status, replyText }) => ({ status, replyText })) ?? [];
  expect(replies.map(({ status }) => status)).toEqual(Array(12).fill(200));
  expect(replies.slice(6)).toEqual(replies.slice(0, 6));
  expect([world.counts.snapshotJoins, checkOneEffect(world.observation())]).toEqual([1, []]);
});

test.each([
  ["lies", 1],
  ["is down", 2],
])(
  "a retry after many idempotency windows gets 410 while one member lacks history and another %s",
  (_what, seed) => {
    const plan = JOIN_WORLDS["joins-forgotten-retries"](planWorld(seed, nodeHasher, "plain"));
    const world = new World(plan);
    world.run();
    expect(checkWorld(plan, world.observation())).toEqual([]);
    expect(world.clients.at(-1)?.history.map(({ status }) => status)).toEqual([200, 200, 410, 410]);
    expect([world.counts.snapshotJoins, world.counts["fact:discardServer"]]).toEqual([1, undefined]);
  },
  TIMEOUT_MS,
);
