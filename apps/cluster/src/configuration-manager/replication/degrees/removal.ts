/** What a group that shrinks asks the gate, for its plan and again before its servers leave. */
import type { DegreePlanning } from "@redoubt/protocol";
import type { ServerName } from "@redoubt/shared";
import type { DisruptionGate } from "../../membership/disruption-gate.ts";
import type { Wait } from "../../membership/waits.ts";

export interface GatedParts {
  readonly gate: Pick<DisruptionGate, "obstacleTo">;
}

/** The replacement of a convicted server waits for this change, so this change cannot wait for that. */
export const removalObstacle = ({ gate }: GatedParts, leaving: readonly ServerName[]): Wait | undefined =>
  gate.obstacleTo(leaving, "remove", { trustsConvicted: true });

export function withRemovalWait(parts: GatedParts, planning: DegreePlanning): DegreePlanning {
  const leaving = planning.steps.flatMap(({ action, server }) => (action === "stop" ? server : []));
  const wait = planning.blockers.length === 0 ? removalObstacle(parts, leaving) : undefined;
  return wait ? { ...planning, warnings: [...planning.warnings, `The change will wait: ${wait.detail}.`] } : planning;
}
