/** A client repeats its first write after the clocks have jumped past everything that the regulator and the masters remember. */
import { LIMITS } from "@redoubt/shared";
import { expect, test } from "vitest";
import { nodeHasher } from "../../hasher.test-support.ts";
import { CALM } from "../../runtime/network.ts";
import { planWorld } from "../../scenario.ts";
import { World } from "../../world.ts";

const JUMP_MS = (LIMITS.idempotencyWindowsKept + 1) * LIMITS.idempotencyWindowMs;
const REPEATS = 8;

const deposit = (stamp: string) => ({ operation: "deposit", input: { account: 0, amount: 1, stamp }, key: stamp });

test.each([1, 2])(
  "a forgotten key gets 410 and no server is accused, seed %i",
  (seed) => {
    const plan = planWorld(seed, nodeHasher);
    const fillers = Array.from({ length: 60 }, (_, index) => deposit(`filler-${index}`));
    const script = [deposit("old"), ...fillers, ...Array.from({ length: REPEATS }, () => deposit("old"))];
    const servers = ["traffic-regulator", "execution-server", "state-replica", "state-master"].flatMap((component) =>
      [1, 2, 3].map((number) => `${component}-${number}`),
    );
    const world = new World({
      ...plan,
      shape: { ...plan.shape, profile: "optimized", faultsTolerated: 1, replicas: 3, masters: 3, executionServers: 3 },
      clients: [
        { name: "honest-1", operations: script.length, attacks: [], script, thinkMs: 60 },
        { name: "honest-2", operations: 150, attacks: [], thinkMs: 30 },
      ],
      faults: {
        network: CALM,
        events: [{ kind: "clockJump", atMs: 1_200, lastsMs: 0, servers, shiftMs: JUMP_MS, drift: 0 }],
      },
      safetyPhaseMs: 8_000,
      behavioursOf: () => [],
      faultyReplicas: new Set(),
      accomplices: new Set(),
    });
    world.run();
    const [repeater = [], bystander = []] = world.clients.map(({ history }) => history.map(({ status }) => status));
    expect(repeater.slice(-REPEATS)).toEqual(Array(REPEATS).fill(410));
    expect(bystander.filter((status) => status !== 200 && status !== 422 && status !== 409)).toEqual([]);
    const facts = ["discardServer", "misbehaviour", "quarantined"].filter((kind) => world.counts[`fact:${kind}`]);
    expect(facts).toEqual([]);
  },
  60_000,
);
