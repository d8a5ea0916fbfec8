/** Keeps an "Additional nodes needed" incident open while desired servers have no free slot. */
import { noSuitableNode, type PlacementFailure } from "@redoubt/protocol";
import type { Incidents } from "../incidents/incidents.ts";

/** @param needed undefined if every server has a slot */
export function reportMissingSlots(
  incidents: Pick<Incidents, "report" | "close">,
  key: string,
  needed: PlacementFailure | undefined,
  because = "",
): void {
  if (!needed) {
    void incidents.close(key, "there are slots for all servers");
    return;
  }
  const { component, missing } = needed;
  const unsuitable = noSuitableNode(needed);
  void incidents.report({
    key,
    kind: "nodes-needed",
    title: `Additional nodes needed: ${missing} slots are missing for ${component}`,
    severity: "critical",
    subject: component,
    text: because || (unsuitable?.sentence ?? `there is no free slot for ${missing} servers of ${component}`),
    evidence: { component, missing },
  });
}
