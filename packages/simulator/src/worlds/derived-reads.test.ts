import type { SeededAdversaryFactory } from "@redoubt/adversary";
import type { Digest } from "@redoubt/shared";
import { expect, test } from "vitest";
import { nodeHasher } from "../hasher.test-support.ts";
import { runSeed } from "../scenario.ts";
import { DERIVED_READ_WORLDS } from "./derived-reads.ts";

function run(world: string, seed: number): Readonly<Record<string, number>> {
  const { violations, faults } = runSeed(seed, nodeHasher, { alter: DERIVED_READ_WORLDS[world] });
  expect(violations).toEqual([]);
  return faults;
}

const options = { timeout: 120_000 };

test.each([
  ["reads-forged", "R-forged-read"],
  ["reads-stale", "R-stale-read"],
])("%s: the liar is outvoted and reported, and no read needs an execution server", options, (world, lie) => {
  const faults = run(world, 1);
  expect(faults[`byzantine:${lie}`]).toBeGreaterThan(0);
  expect(faults["fact:misbehaviour"]).toBeGreaterThan(0);
  expect(faults.derivedReads).toBe(160);
});

test("with one member that ignores reads, the masters confirm them and nobody is accused", options, () => {
  const faults = run("reads-ignored", 1);
  expect(faults.derivedReads).toBe(160);
  expect(faults["fact:misbehaviour"]).toBeUndefined();
});

test("reads that arrive while a round is open travel together", options, () => {
  const rounds = new Set<string>();
  const counting: SeededAdversaryFactory = () => ({
    id: "counting",
    title: "an honest member that counts rounds",
    bendArrival(_from, message) {
      if (message.kind === "readRound") rounds.add(message.round.id);
      return [message];
    },
  });
  const { violations, faults } = runSeed(1, nodeHasher, {
    alter(plan) {
      const usual = DERIVED_READ_WORLDS["reads-ignored"]?.(plan) as typeof plan;
      const read = { operation: "read", input: { accounts: [0, 1], stamp: "" } };
      const readers = Array.from({ length: 8 }, (_, at) => {
        const script = Array.from({ length: 10 }, (_, turn) => ({ ...read, key: `reader-${at}-${turn}` }));
        return { name: `honest-reader-${at}`, operations: 10, attacks: [], script, beatMs: 200, startMs: 2_000 };
      });
      return {
        ...usual,
        clients: [usual.clients[0], ...readers],
        behavioursOf: (server) => (server === "state-replica-1" ? [counting] : []),
      } as typeof plan;
    },
  });
  expect(violations).toEqual([]);
  // In each of the ten beats, the first read travels alone and the other seven follow in one round.
  expect([faults.derivedReads, rounds.size]).toEqual([80, 20]);
});

const declining: SeededAdversaryFactory = () => ({
  id: "behind",
  title: "a member that lacks every read point",
  bendArrival: (_from, message) => [
    message.kind === "readRound"
      ? { ...message, round: { ...message.round, point: "f".repeat(64) as Digest } }
      : message,
  ],
});

// A reply function that hangs is just as slow, and would cost an execution server.
test.each([
  ["on a busy machine", 4_000, [], 1],
  ["beside a member that declines", 600, [declining], 1],
  ["but not for ever", 60_000, [], undefined],
])("a slow read stays with the replicas %s", options, (_, deriveMs, lies, derivedReads) => {
  const { violations, faults } = runSeed(1, nodeHasher, {
    alter(plan) {
      const usual = DERIVED_READ_WORLDS["reads-ignored"]?.(plan) as typeof plan;
      const reader = usual.clients.at(-1);
      return {
        ...usual,
        shape: { ...usual.shape, deriveMs },
        clients: [usual.clients[0], { ...reader, operations: 1, script: reader?.script?.slice(0, 1) }],
        behavioursOf: (server) => (server === "state-replica-1" ? lies : []),
      } as typeof plan;
    },
  });
  expect(violations).toEqual([]);
  expect(faults.derivedReads).toBe(derivedReads);
});

test.each(["reads-deposed", "reads-deposed-early"])(
  "%s: a deposed regulator serves no stale read",
  options,
  (world) => {
    const faults = run(world, 1);
    expect(faults["takeovers:unaware"]).toBe(1);
    expect(faults.derivedReads).toBeGreaterThan(300);
  },
);

test("no read sees a batch that is aborted", options, () => {
  const faults = run("reads-aborted", 1);
  expect(faults["fact:quarantined"]).toBe(4);
  expect(faults.derivedReads).toBeGreaterThan(800);
});
