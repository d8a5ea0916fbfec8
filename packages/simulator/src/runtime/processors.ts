/** Simulates CPU contention for execution servers during faults, and the readings that node agents take of it. */
import type { TrafficRegulatorEffect, TrafficRegulatorInput } from "@redoubt/protocol";
import type { SeededRandom } from "../random.ts";
import type { WorldPlan } from "../world-plan.ts";
import type { Host } from "./host.ts";

export type CpuProbeEffect = Extract<TrafficRegulatorEffect, { kind: "lookAt" }>;
type CpuProbed = Omit<Extract<TrafficRegulatorInput, { kind: "looked" }>, "now" | "wall">;
type Plan = Pick<WorldPlan, "executionMs" | "starvedMs" | "safetyPhaseMs">;

/** The time that a node agent takes to probe a process. */
export const CPU_PROBE_MS = 1;
const WAITED_SHARE = 0.9;
const EXECUTION_MS = [0.1, 4] as const;

/** How long an execution that starts now takes. Its wait for a CPU never outlasts the faults. */
export function durationOfExecution(plan: Plan, now: number, random: SeededRandom): number {
  const { executionMs = EXECUTION_MS, starvedMs, safetyPhaseMs } = plan;
  const waitMs = starvedMs && now < safetyPhaseMs ? Math.min(random.between(...starvedMs), safetyPhaseMs - now) : 0;
  return waitMs + random.between(executionMs[0], executionMs[1]);
}

/** The answer of the node agent; undefined when the process is gone. */
export function probeCpu(
  { starvedMs, safetyPhaseMs }: Plan,
  now: number,
  host: Host,
  { server, incarnation }: CpuProbeEffect,
): CpuProbed | undefined {
  if (!host.running || incarnation !== `${server}/${host.life}`) return undefined;
  const waitedMs = starvedMs ? WAITED_SHARE * Math.min(now, safetyPhaseMs) : 0;
  const { awakeMs } = host;
  const reading = { atMs: now, usedMs: awakeMs / 100, waitedMs, pulse: awakeMs, crowdedMs: waitedMs };
  return { kind: "looked", server, incarnation, reading };
}
