/** A background load on the bank whose history is recorded, and the check that the history is strictly serializable. */
import { strict as assert } from "node:assert";
import { beforeAll } from "vitest";
import { Judgement } from "./judgement.mjs";
import { Load } from "./closed-loop.mjs";
import { after, check, step } from "../cluster/harness.mjs";

/** @typedef {{ first: number, last: number, callers: number, ratePerSecond: number }} LoadOptions */

/**
 * @param {Pick<import("../cluster/harness.mjs").Cluster, "place" | "caller">} cluster
 * @param {LoadOptions} options no other check may write to the customers from `first` to `last`
 */
export function recordedLoad({ place, caller }, options) {
  const { first, last } = options;
  const customers = Array.from({ length: last - first + 1 }, (_, at) => first + at);
  const judgement = new Judgement(place, caller, customers);
  const load = new Load(caller, { ...options, random: Math.random });
  const loadStarted = step(async () => {
    await judgement.open();
    load.start();
  });
  /** Stops the load. @param {import("../cluster/harness.mjs").Need[]} faults the checks that inject faults under this load */
  const checkHistory = (faults) =>
    check(
      "every request was answered, no write was lost or duplicated, and the history is strictly serializable",
      [loadStarted, after(faults)],
      async () => {
        await load.drain();
        await judgement.add(load.take());
        const { lost, doubled, serializable, operations, problems } = judgement;
        const expected = { lost: 0, doubled: 0, serializable: true };
        assert.deepEqual({ lost, doubled, serializable }, expected, problems.join("\n"));
        assert.deepEqual([...load.unanswered, ...load.harmed], []);
        return `${operations} requests, ${load.repeated} retried`;
      },
    );
  return { load, loadStarted, checkHistory };
}

/**
 * The same, running from before the first test of the enclosing file or `describe`.
 * @param {import("../cluster/harness.mjs").Cluster} cluster
 * @param {LoadOptions} options
 */
export function useRecordedLoad(cluster, options) {
  const recorded = recordedLoad(cluster, options);
  beforeAll(recorded.loadStarted);
  return recorded;
}
