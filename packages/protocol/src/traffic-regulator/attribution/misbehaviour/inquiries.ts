/** Advances the open questions about replicas, once per step. */
import type { AttributionContext } from "../state.ts";
import { continueDisputes } from "./divergence.ts";
import { concludeOverdueVerdicts } from "./testers.ts";

export function continueInquiries(regulator: AttributionContext): void {
  if (regulator.attribution.inquiries.isEmpty) return;
  continueDisputes(regulator);
  concludeOverdueVerdicts(regulator);
}
