/** A background load on the bank whose history is recorded, and the check that the history is strictly serializable. */
import { beforeAll, expect } from "vitest";
import type { Cluster } from "../harness/cluster.ts";
import { after, check, type Need, step } from "../harness/suite.ts";
import { Load } from "./closed-loop.ts";
import { Judgement } from "./judgement.ts";

export type LoadOptions = { first: number; last: number; callers: number; ratePerSecond: number };

/** @param options no other check may write to the customers from `first` to `last` */
export function recordedLoad(cluster: Cluster, options: LoadOptions) {
  const { caller } = cluster;
  const { first, last } = options;
  const customers = Array.from({ length: last - first + 1 }, (_, at) => first + at);
  const judgement = new Judgement(cluster, caller, customers);
  const load = new Load(caller, { ...options, random: Math.random });
  const loadStarted = step(async () => {
    await judgement.open();
    load.start();
  });
  /**
   * Stops the load.
   * @param faults the checks that inject faults under this load
   */
  const checkHistory = (faults: Need[]) =>
    check(
      "every request was answered, no write was lost or duplicated, and the history is strictly serializable",
      [loadStarted, after(faults)],
      async () => {
        await load.drain();
        await judgement.add(load.take());
        const { lost, doubled, serializable, operations, problems } = judgement;
        const expected = { lost: 0, doubled: 0, serializable: true };
        expect({ lost, doubled, serializable }, problems.join("\n")).toStrictEqual(expected);
        expect([...load.unanswered, ...load.harmed]).toStrictEqual([]);
        return `${operations} requests, ${load.repeated} retried`;
      },
    );
  return { load, loadStarted, checkHistory };
}

/** The same, running from before the first test of the enclosing file or `describe`. */
export function useRecordedLoad(cluster: Cluster, options: LoadOptions) {
  const recorded = recordedLoad(cluster, options);
  beforeAll(recorded.loadStarted);
  return recorded;
}
