import { expect, test } from "vitest";
import { seededRandom } from "@redoubt/simulator";
import { allPairs, shardOf } from "./walk.ts";

const STEPS = [..."abcdefghijklmno"];

test.each([1, 2, 7, 15])("%i shards have every ordered pair once", (count) => {
  const walk = allPairs(STEPS, seededRandom(count));
  const shards = Array.from({ length: count }, (_, index) => shardOf(walk, `${index + 1}/${count}`));
  const pairs = shards.flatMap((shard) => shard.slice(1).map((step, index) => `${shard[index]}${step}`));
  expect(pairs.sort()).toEqual(STEPS.flatMap((first) => STEPS.map((second) => first + second)));
});

test.each(["0/3", "4/3", "2"])("%s is no shard", (shard) => {
  expect(() => shardOf(STEPS, shard)).toThrow("expected a shard");
});
