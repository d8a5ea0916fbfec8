import { type ChangeRecord, type Digest, epochOf } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { nodeHasher } from "../../hasher.test-support.ts";
import { longestOf, type Observation } from "../../observation/observation.ts";
import { checkWorld, planWorld } from "../../scenario.ts";
import { World } from "../../world.ts";
import type { Alter } from "../index.ts";
import { everyTenthBatch, failingEntries } from "./attacked-batches.ts";
import { differingTesters } from "./differing-testers.ts";
import { duplicateEntries, refusedTails } from "./flawed-entries.ts";
import { joinedSurvivors } from "./joined-survivors.ts";
import { RETRACTION_WORLDS } from "./retracted-passes.ts";
import { SILENCE_MS, SILENCES_AT_MS, silentMember } from "./silent-member.ts";
import { releasedThenWithheld, splitVote, withheldAcrossFailover, withheldVote } from "./split-vote.ts";

/** Runs one seed, which must violate nothing. */
function run(alter: Alter, seed = 1): Observation & Pick<World, "counts"> {
  const plan = alter(planWorld(seed, nodeHasher, "plain"));
  const world = new World(plan);
  world.run();
  const observation = world.observation();
  expect(checkWorld(plan, observation)).toEqual([]);
  return { ...observation, counts: world.counts };
}

/** The batches on the replicas' disks, apart from genesis. */
function batchesOf({ stored }: Observation): Map<Digest, ChangeRecord[]> {
  const batches = new Map<Digest, ChangeRecord[]>();
  for (const { digest, record } of [...stored.values()].flat()) {
    const batch = batches.get(digest) ?? [];
    if (record.ticket.body.operation !== "genesis" && !batch.includes(record)) batches.set(digest, [...batch, record]);
  }
  return batches;
}

const isAttack = ({ ticket }: ChangeRecord): boolean => ticket.body.operation === "plunder";

describe("batches violate nothing", { timeout: 120_000 }, () => {
  test("with a failing entry in the middle", () => {
    const batches = [...batchesOf(run(failingEntries)).values()];
    expect(batches.filter((batch) => batch.slice(1, -1).some(isAttack)).length).toBeGreaterThan(0);
  });

  test("with ten attacks, of which only those of known callers join a batch, and only the attackers are blocked", () => {
    const observation = run(everyTenthBatch);
    const batches = [...batchesOf(observation).values()];
    const attacked = batches.filter((batch) => batch.some(isAttack));
    expect(attacked).toHaveLength(2);
    expect(attacked.filter((batch) => batch.length > 1)).not.toEqual([]);
    expect(observation.counts["fact:hostBlocked"]).toBe(10);
  });

  test("when testers differ over different entries, and no server is discarded", () => {
    const objections = new Map<string, string>();
    const observation = run((usual) => {
      const plan = differingTesters(usual);
      return {
        ...plan,
        objects: (tester, test) => {
          const objects = plan.objects?.(tester, test) ?? false;
          if (objects) objections.set(test.requestId, tester);
          return objects;
        },
      };
    });
    const objectors = [...batchesOf(observation).values()].map(
      (batch) => new Set(batch.flatMap(({ ticket }) => objections.get(ticket.body.requestId) ?? [])).size,
    );
    expect(objectors.filter((count) => count >= 2).length).toBeGreaterThan(0);
    expect(observation.counts["fact:discardServer"]).toBeUndefined();
  });

  test.each([1, 2])("when a faulty member withholds from the masters a pass that released a reply, seed %i", (seed) => {
    expect(run(splitVote, seed).counts["byzantine:S-split-vote"]).toBeGreaterThan(0);
  });

  test("when the correct testers differ and a faulty one abstains, and no server is discarded", () => {
    const { counts } = run(withheldVote);
    expect(counts["byzantine:S-abstain"]).toBeGreaterThan(0);
    expect(counts["fact:discardServer"]).toBeUndefined();
  });

  test.each([
    ["during the dispute", withheldAcrossFailover],
    ["after it has released the batch", releasedThenWithheld],
  ] as const)("when a faulty tester abstains, and the regulator fails over %s", (_when, alter) => {
    expect(run(alter).counts).toMatchObject({ "takeovers:killed": 1, "byzantine:S-abstain": expect.any(Number) });
  });

  test.each([
    ["a request twice", duplicateEntries, "byzantine:S-twice"],
    ["a wrong version at the end", refusedTails, "byzantine:S-tail"],
  ] as const)("when a compromised server sends %s", (_what, alter, behaviour) => {
    const { counts } = run(alter);
    expect(counts[behaviour]).toBeGreaterThan(0);
    expect(counts["fact:discardServer"]).toBeGreaterThan(0);
  });

  test.each(Object.entries(RETRACTION_WORLDS))("when verdicts could change in a failover: %s", (name, world) => {
    const { counts } = run(world);
    expect(counts[name === "differing-members-basic" ? "checkedBeforeHealing" : "takeovers:killed"]).toBe(1);
  });

  test("when two chains have survivors at a join of their domains", () => {
    const observation = run(joinedSurvivors);
    const batches = batchesOf(observation);
    const chainsOf = (survivors: readonly { readonly digest: Digest }[]): number =>
      new Set(survivors.flatMap(({ digest }) => batches.get(digest) ?? []).map(({ ticket }) => epochOf(ticket.body)))
        .size;
    const settlements = longestOf(observation.decisions)
      .flatMap(({ decisions }) => decisions)
      .filter((decision) => decision.kind === "settled");
    expect(settlements.map(({ survivors }) => chainsOf(survivors))).toContain(2);
  });

  test("while a member is silent, and reads are answered before it is back", () => {
    const observation = run(silentMember);
    for (const atMs of SILENCES_AT_MS) {
      const reads = observation.operations.filter(
        ({ operation, invokedAt }) => operation === "read" && invokedAt > atMs && invokedAt < atMs + SILENCE_MS / 2,
      );
      expect(reads.length).toBeGreaterThan(3);
      expect(Math.max(...reads.map(({ completedAt = Number.NaN }) => completedAt))).toBeLessThan(atMs + SILENCE_MS);
    }
    expect([...batchesOf(observation).values()].flat().some(({ ticket }) => ticket.body.operation === "read")).toBe(
      true,
    );
  });
});
