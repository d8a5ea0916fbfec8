import { beforeEach, describe, expect, test } from "vitest";
import type { ClaimState, PodState } from "../../../adapters/kubernetes/index.ts";
import type { PlacedServer } from "../../membership/orders.ts";
import { ROLLOUT, ROLLOUT_WAIT_LIMIT_MS, Rollout } from "./rollout.ts";
import { Upkeep } from "./upkeep.ts";
import { VOLUME_GROWTH_LIMIT_MS, VolumeGrowth } from "./volume-growth.ts";

const release = { namespace: "shop", prefix: "r", clusterDomain: "cluster.local" };
const membership = {
  of: (component: string) =>
    (component === "state-replica" ? [1, 2, 3] : []).map((number) => ({ node: `r-replica-${number}` }) as PlacedServer),
};
const log = { info: () => undefined, warn: () => undefined };

let calls: string[];
beforeEach(() => {
  calls = [];
});

describe("an upgrade", () => {
  /** Each pod is "REVISION STATE". A `lagging` pod is ready for the kubelet, but not for the manager. A third word marks another protocol revision. */
  function rolloutOf(
    pods: string[],
    { areManagersUpdated = true, isAllowed = true, isRecovering = false, obstacle = "" } = {},
  ): Rollout {
    const wordsOf = (name: string) => pods[Number(name.at(-1)) - 1]?.split(" ") ?? [];
    return new Rollout({
      release,
      membership,
      log,
      isReady: async (name) => wordsOf(name)[1] === "ready",
      isOfOtherRevision: async (name) => wordsOf(name)[2] === "foreign",
      gate: { obstacleTo: () => (obstacle ? { state: "working", detail: obstacle } : undefined) },
      isRecovering: () => isRecovering,
      api: {
        statefulSet: async (name) => ({
          revision: "new",
          isUpdated: name === "r-manager" && areManagersUpdated,
          storage: undefined,
        }),
        pod: async (name) => {
          const [revision, state] = wordsOf(name);
          return state ? ({ uid: name, revision, state: state.replace("lagging", "ready") } as PodState) : undefined;
        },
        evictPod: async (name) => isAllowed && calls.push(name) > 0,
        deletePod: async (name) => void calls.push(`delete ${name}`),
      },
    });
  }

  test.each([
    [["old ready", "old ready", "old ready"], ["r-replica-3"]],
    [["old ready", "old ready", "new ready"], ["r-replica-2"]],
    [["old unready", "old ready", "old ready"], ["r-replica-1"]],
    [["old pending", "new unready", "old ready"], ["r-replica-1"]],
    [["new unready", "old ready", "old ready"], []],
    [["new pending", "old ready", "old ready"], []],
    [["new lagging", "old ready", "old ready"], []],
    [["old terminating", "old ready", "old ready"], []],
    [["missing", "old ready", "old ready"], []],
    [["old unready", "old unready", "old unready"], []],
  ])("with the pods %j evicts %j", async (pods, evicted) => {
    await rolloutOf(pods).step(0);
    expect(calls).toEqual(evicted);
  });

  test.each([
    [
      ["old ready foreign", "old unready foreign", "old ready foreign"],
      [1, 2, 3],
    ],
    [["old ready", "old terminating foreign", "old ready foreign"], [3]],
    [["new ready foreign", "new ready", "new ready"], []],
  ])("across protocol revisions, with the pods %j, deletes %j at once", async (pods, deleted) => {
    await rolloutOf(pods).step(0);
    expect(calls.sort()).toEqual(deleted.map((number) => `delete r-replica-${number}`));
  });

  test("evicts no pod that the gate holds back, and names its reason", async () => {
    const rollout = rolloutOf(["old ready", "old ready", "old ready"], { obstacle: "the masters have no primary" });
    await rollout.step(0);
    expect(await rollout.step(ROLLOUT_WAIT_LIMIT_MS)).toEqual([expect.stringContaining("have no primary")]);
    expect(calls).toEqual([]);
  });

  test("waits without a limit for a pod that makes progress", async () => {
    const rollout = rolloutOf(["new unready", "old ready", "old ready"], { isRecovering: true });
    await rollout.step(0);
    expect(await rollout.step(3 * ROLLOUT_WAIT_LIMIT_MS)).toEqual([]);
  });

  test("replaces nothing before the managers", async () => {
    await rolloutOf(["old ready", "old ready", "old ready foreign"], { areManagersUpdated: false }).step(0);
    expect(calls).toEqual([]);
  });

  test.each([
    ["new unready", "r-replica waits for r-replica-1."],
    ["new ready", "poddisruptionbudget r-replica"],
  ])("that is stuck behind a %s pod names the cause", async (first, cause) => {
    const rollout = rolloutOf([first, "old ready", "old ready"], { isAllowed: false });
    expect(await rollout.step(0)).toEqual([]);
    expect(await rollout.step(ROLLOUT_WAIT_LIMIT_MS)).toEqual([expect.stringContaining(cause)]);
  });
});

describe("volumes", () => {
  const growthOf = (storage: string, claim: ClaimState, refused = ""): VolumeGrowth =>
    new VolumeGrowth({
      release,
      membership,
      api: {
        statefulSet: async () => ({ revision: "1", isUpdated: true, storage }),
        claim: async () => claim,
        resizeClaim: async (name, size) => {
          if (name === refused) throw new Error("exceeded quota");
          calls.push(`${name} ${size}`);
        },
      },
    });

  test.each([
    ["20Gi", "10Gi", "10Gi", 3],
    ["1Ti", "900Gi", "900Gi", 3],
    ["10Gi", "10G", "10000000k", 3],
    ["1.5Gi", "1536Mi", "1536Mi", 0],
    ["1G", "1e9", "1000000000", 0],
    ["5Gi", "10Gi", "10Gi", 0],
    ["15Gi", "10Gi", "20Gi", 0],
    ["20Gi", "30Gi", "10Gi", 0],
    ["20Gi", "10Gi", undefined, 0],
  ])("for %s, with %s requested and %s provided, %i claims change", async (size, requested, capacity, count) => {
    expect(await growthOf(size, { requested, capacity }).step(0)).toEqual([]);
    expect(calls).toHaveLength(count);
  });

  test("a refusal is reported, and the other claims grow", async () => {
    const growth = growthOf("20Gi", { requested: "10Gi", capacity: "10Gi" }, "data-r-replica-1");
    expect(await growth.step(0)).toEqual(["data-r-replica-1 cannot grow to 20Gi: exceeded quota."]);
    expect(calls).toEqual(["data-r-replica-2 20Gi", "data-r-replica-3 20Gi"]);
  });

  test("a request that is accepted but never fulfilled is reported", async () => {
    const growth = growthOf("20Gi", { requested: "20Gi", capacity: "10Gi" });
    expect(await growth.step(0)).toEqual([]);
    expect((await growth.step(VOLUME_GROWTH_LIMIT_MS))[0]).toContain("still has 10Gi instead of 20Gi");
  });
});

test("only lasting failures of a task raise an incident, which closes when they end", async () => {
  let isDown = true;
  const incidents = {
    report: async ({ text }: { text: string }) => void calls.push(text),
    close: async () => void calls.splice(0),
  };
  const step = async () => (isDown ? Promise.reject(new Error("down")) : []);
  const upkeep = new Upkeep({ incidents, log }, ROLLOUT, { step });
  for (let second = 0; second < 20; second++) await upkeep.run(second * 1_000);
  expect(calls).toEqual([]);
  for (let second = 20; second < 60; second++) await upkeep.run(second * 1_000);
  expect(calls).toEqual(["A call to Kubernetes fails: down"]);
  isDown = false;
  await upkeep.run(120_000);
  expect(calls).toEqual([]);
});
