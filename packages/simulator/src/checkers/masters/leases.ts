/**
 * Checks that one regulator is primary at a time: a verified change has a ticket from the regulator that held the lease
 * when its epoch was opened.
 */
import { type Checker, type Violation, verifiedChanges } from "../../observation/observation.ts";

export const checkLeases: Checker = (observation) => {
  const leases = new Set<number>();
  for (const stream of observation.decisions.values())
    for (const { decisions } of stream)
      for (const decision of decisions)
        if (decision.kind === "primary" && decision.component === "traffic-regulator") leases.add(decision.epoch);
  const ascending = [...leases].sort((one, other) => one - other);
  const violations: Violation[] = [];
  for (const { digest, record } of verifiedChanges(observation)) {
    if (!record) continue;
    const { regulatorEpoch } = record.ticket.body;
    for (const { cluster, epoch } of record.links) {
      const holder = ascending.findLast((lease) => lease < epoch);
      if (holder === regulatorEpoch) continue;
      const detail = `${digest}, ordered under lease ${regulatorEpoch}, is verified in epoch ${epoch} of cluster ${cluster}, opened under lease ${holder}`;
      violations.push({ invariant: "I7", detail });
    }
  }
  return violations;
};
