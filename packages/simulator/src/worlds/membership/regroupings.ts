/**
 * The masters scale from five to three and back, repeatedly. While two leave, the remaining ones are cut off from the
 * leader, which crashes soon after. Whatever it decided with the leaving masters must also hold for the others.
 */
import type { ServerName } from "@redoubt/shared";
import type { Stage } from "../../faults/faults.ts";
import { type SeededRandom, seededRandom } from "../../random.ts";
import { namedClients, type WorldPlan } from "../../world-plan.ts";
import { isPrimary } from "../placement-watch.ts";

const MASTERS = 5;
const STAYING = 3;
const ROUNDS = 4;
const ROUND_MS = 880;
/** The manager repeats the command until the desired masters vote. */
const REPEAT_MS = 15;
const ORDERS = 4;
const BACK_MS = 420;

function order(stage: Stage, masters: readonly ServerName[], times: number): void {
  if (times === 0) return;
  stage.wantMasters(masters);
  stage.later(REPEAT_MS, () => order(stage, masters, times - 1));
}

function regroup(stage: Stage, random: SeededRandom): void {
  const masters = [...stage.hosts.values()].filter(({ component }) => component === "state-master");
  const leader = masters.find(isPrimary);
  if (!leader) return;
  const others = masters.filter((host) => host !== leader).map(({ server }) => server);
  const from = random.below(others.length);
  const staying = [...others, ...others].slice(from, from + STAYING - 1);
  const heal = stage.cut(staying.map((server) => [leader.server, server]));
  order(stage, [leader.server, ...staying], ORDERS);
  stage.later(random.between(10, 60), () => {
    stage.crash(leader.server, random.between(100, 300), "killed");
    heal();
  });
  stage.later(BACK_MS, () => order(stage, [leader.server, ...others], (ROUND_MS - BACK_MS) / REPEAT_MS));
}

export function regroupings(plan: WorldPlan): WorldPlan {
  const random = seededRandom(plan.seed).fork("regroupings");
  const events = Array.from({ length: ROUNDS }, (_, index) => ({
    kind: "script" as const,
    atMs: 400 + index * ROUND_MS + random.between(0, 30),
    lastsMs: 0,
    run: (stage: Stage) => regroup(stage, random),
  }));
  return {
    ...plan,
    shape: { ...plan.shape, profile: "optimized", masters: MASTERS },
    clients: namedClients("honest", 6, 60),
    faults: { network: { loss: 0, duplication: 0, reordering: 0.1, delayMs: 1 }, events },
    behavioursOf: () => [],
    faultyReplicas: new Set(),
    accomplices: new Set(),
  };
}
