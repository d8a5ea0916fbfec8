/** A shadow run without a result counts against its server only if the replicas were there to serve it. */
import { weakQuorum } from "../../../quorum.ts";
import { sendTo } from "../../context.ts";
import { isWitness, probe } from "../../leases/index.ts";
import type { AttributionContext } from "../state.ts";
import type { ShadowRun } from "./registry.ts";

/** Retransmission interval for a run without a result. The message, the result or the verdicts may have been lost. */
export const ORDER_AGAIN_MS = 200;

export function orderAgain(regulator: AttributionContext, run: ShadowRun): void {
  if (regulator.step.now < run.againAt) return;
  run.againAt = regulator.step.now + ORDER_AGAIN_MS;
  sendTo(regulator, "execution-server", run.server, run.order);
}

/** Probes the home members of an overdue run, and returns whether t+1 of them have answered steadily. */
export function hasWitnesses(regulator: AttributionContext, run: ShadowRun): boolean {
  const { members, faultsTolerated } = regulator.leases.placement.domainOf(run.request.home);
  probe(regulator, members);
  return members.filter((member) => isWitness(regulator, member, run)).length >= weakQuorum(faultsTolerated);
}
