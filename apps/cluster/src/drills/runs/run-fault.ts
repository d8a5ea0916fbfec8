/**
 * A fault drill injects its faults in turn under load. It is survived if clients are served during each fault (where that is
 * possible) and after it, every reply is correct, and the final balances are exact. Detection is reported but not required.
 */
import type { DrillResult } from "../../configuration-manager/incidents/drill-control/types.ts";
import type { FaultDrill } from "../catalogue.ts";
import { setTimeout as pause } from "node:timers/promises";
import { isWhole, until } from "../channel.ts";
import { type Fault, FAULTS, type FaultScene } from "../faults.ts";
import type { DrillTraffic } from "../load/traffic.ts";
import { reportFaults } from "../results/report.ts";
import type { Stage } from "../stage.ts";
import { withDrillTraffic } from "./drill-traffic.ts";

const RATE_PER_SECOND = 30;
const ANSWERS = 20;
/** On a busy machine the regulator waits 20 to 25 s before it gives up on a silent lease holder. */
const ANSWERS_LIMIT_MS = 40_000;
const IN_SYNC_TIMEOUT_MS = 30_000;

export async function runFault(stage: Stage, drill: FaultDrill): Promise<DrillResult> {
  const scenes = FAULTS[drill.name] ?? [];
  if (scenes.length === 0) throw new Error(`no fault is defined for ${drill.name}`);
  return withDrillTraffic(stage, drill, RATE_PER_SECOND, async (traffic) => {
    const from = stage.channel.events.length;
    const startedAt = Date.now();
    if (!(await traffic.answered(ANSWERS, ANSWERS_LIMIT_MS))) throw new Error("the cluster is not responding");
    const faults = await stage.withTraffic(traffic, () => holdScenes(stage, scenes, traffic));
    const endedAt = Date.now();
    const seen = await stage.seenSince(await traffic.finish(), startedAt);
    return reportFaults(drill, { faults, endedAt }, stage.channel.events.slice(from), seen);
  });
}

async function holdScenes(stage: Stage, scenes: readonly FaultScene[], traffic: DrillTraffic): Promise<Fault[]> {
  const faults: Fault[] = [];
  const endings: Promise<void>[] = [];
  try {
    for (const scene of scenes) {
      const fault = await scene.begin(stage);
      faults.push(fault);
      const served = scene.interrupts ? Promise.resolve() : serve(traffic, `while ${scene.name}`);
      const ending = served.then(() => pause(Math.max(0, fault.at + scene.lastsMs - Date.now()))).finally(fault.end);
      endings.push(ending);
      await Promise.race([served, ending]);
      if (scene.overlaps) continue;
      await Promise.all(endings);
      for (const each of faults) each.endedAt ??= Date.now();
      const whole = await until(IN_SYNC_TIMEOUT_MS, async () => isWhole(await stage.channel.status()) || undefined);
      if (!whole) throw new Error(`the cluster did not recover after ${scene.name}`);
      await serve(traffic, `after ${scene.name}`);
    }
    return faults;
  } finally {
    // No fault outlasts a drill that fails.
    await Promise.allSettled(endings);
  }
}

async function serve(traffic: DrillTraffic, when: string): Promise<void> {
  if (!(await traffic.answered(ANSWERS, ANSWERS_LIMIT_MS))) throw new Error(`no request was served ${when}`);
}
