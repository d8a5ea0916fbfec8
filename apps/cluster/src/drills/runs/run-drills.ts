/**
 * Runs drills under bystander load, one at a time, so that no drill sees what another one did. Compromised execution servers come
 * first, then compromised replicas, then the hostile client and the faults, and the manager's crash comes last.
 */
import type { DrillAssignment } from "../../configuration-manager/incidents/drill-control/drill-orders.ts";
import type { DrillResult } from "../../configuration-manager/incidents/drill-control/types.ts";
import { customersOf, type Drill, type ReplicaDrill } from "../catalogue.ts";
import { isWhole, type ManagerChannel, until } from "../channel.ts";
import { FAULTS } from "../faults.ts";
import { withClients, withTraffic } from "../load/traffic.ts";
import { reportFailed } from "../results/report.ts";
import { Stage } from "../stage.ts";
import { afterRestoring } from "../surroundings.ts";
import { runByzantine } from "./run-byzantine.ts";
import { runClient } from "./run-client.ts";
import { runCrash } from "./run-crash.ts";
import { runFault } from "./run-fault.ts";
import { runImplant } from "./run-implant.ts";
import { runManagerCrash } from "./run-manager-crash.ts";
import { runReplicaDrills } from "./run-replica.ts";

const IN_SYNC_TIMEOUT_MS = 15_000;
const BYSTANDERS = ["bystander-1", "bystander-2", "bystander-3", "bystander-4"];
const BYSTANDERS_RATE_PER_SECOND = 10;

/** Calls `told` with each result. A drill that cannot be run fails, and the others continue. */
export async function runDrills(
  channel: ManagerChannel,
  { data, clientUrl }: DrillAssignment,
  drills: readonly Drill[],
  onResult: (result: DrillResult) => void,
): Promise<void> {
  if (!(await awaitInSync(channel))) throw new Error("some configured servers are down");
  const plan = {
    customers: customersOf("bystanders"),
    operations: ["transfer", "balance", "statement"],
    ratePerSecond: BYSTANDERS_RATE_PER_SECOND,
  } as const;
  await withClients(channel, clientUrl, BYSTANDERS, (clients) =>
    withTraffic(clients, plan, async (bystanders) => {
      const stage = new Stage({ channel, data, clientUrl, bystanders });
      const ofReplicas = drills.filter((drill) => drill.kind === "replica");
      for (const drill of drills)
        if (drill.kind === "byzantine" || drill.kind === "implant") onResult(await runOne(stage, drill));
      await runOnReplica(stage, ofReplicas, onResult);
      await runFaults(stage, drills, onResult);
      await awaitInSync(channel);
      for (const drill of drills) if (drill.kind === "manager-crash") onResult(await runOne(stage, drill));
      await bystanders.finish();
    }),
  );
}

async function runFaults(
  stage: Stage,
  drills: readonly Drill[],
  onResult: (result: DrillResult) => void,
): Promise<void> {
  const lastSurrounded = drills.findLast(({ name }) => FAULTS[name]?.some((scene) => scene.isSurrounded));
  for (const drill of drills) {
    if (drill.kind !== "crash" && drill.kind !== "fault" && drill.kind !== "client") continue;
    const isInSync = await awaitInSync(stage.channel);
    const result = isInSync ? await runOne(stage, drill) : notCarriedOut(drill, "some configured servers are down");
    onResult(drill === lastSurrounded ? await afterRestoring(stage, result) : result);
  }
}

async function runOne(stage: Stage, drill: Exclude<Drill, ReplicaDrill>): Promise<DrillResult> {
  try {
    if (drill.kind === "client") return await runClient(stage, drill);
    if (drill.kind === "fault") return await runFault(stage, drill);
    if (drill.kind === "implant") return await runImplant(stage, drill);
    if (drill.kind === "manager-crash") return await runManagerCrash(stage, drill);
    return drill.kind === "crash" ? await runCrash(stage, drill) : await runByzantine(stage, drill);
  } catch (error) {
    return notCarriedOut(drill, error);
  }
}

async function runOnReplica(
  stage: Stage,
  drills: readonly ReplicaDrill[],
  onResult: (result: DrillResult) => void,
): Promise<void> {
  const left = new Set(drills);
  try {
    if (drills.length > 0)
      await runReplicaDrills(stage, drills, (result) => {
        for (const drill of left) if (drill.name === result.drill) left.delete(drill);
        onResult(result);
      });
  } catch (error) {
    for (const drill of left) onResult(notCarriedOut(drill, error));
  }
}

export function notCarriedOut(drill: Drill, error: unknown): DrillResult {
  const reason = error instanceof Error ? error.message : String(error);
  return reportFailed(drill, `could not run: ${reason}`);
}

/** Drills on a degraded cluster would show little. */
export const awaitInSync = async (channel: ManagerChannel): Promise<boolean> =>
  (await until(IN_SYNC_TIMEOUT_MS, async () => (isWhole(await channel.status()) ? true : undefined))) ?? false;
