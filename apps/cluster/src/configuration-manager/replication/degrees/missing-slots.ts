/** Keeps an incident open while desired servers have no node, and names the nodes that are down if that is the cause. */
import { noSuitableNode, type PlaceableNode, type PlacementFailure } from "@redoubt/protocol";
import type { Incidents } from "../../incidents/records/incidents.ts";

const NODES_NAMED = 5;

export interface ShortageCauses {
  /** Why more servers are needed. */
  readonly because?: string | undefined;
  readonly downNodes?: readonly Pick<PlaceableNode, "name" | "roles">[];
}

export function describeShortage(
  needed: PlacementFailure,
  { because, downNodes = [] }: ShortageCauses,
): { title: string; detail: string } {
  const { component, missing, cause } = needed;
  const servers = `${missing} ${component.replaceAll("-", " ")}${missing === 1 ? "" : "s"}`;
  const down = downNodes.filter(({ roles }) => roles?.includes(component) ?? true).map(({ name }) => name);
  if (down.length > 0 && cause !== "no-role") {
    const names = down.slice(0, NODES_NAMED).join(", ") + (down.length > NODES_NAMED ? " and others" : "");
    return {
      title: `Cannot start ${servers}: ${down.length === 1 ? `${names} is` : `${down.length} nodes are`} down`,
      detail: `No agent reports from ${names}, and no other node has room. Check these machines and their agents.`,
    };
  }
  const { sentence = "Every node that may run them is full.", remedy = "Add a node: redoubt node invite NAME" } =
    noSuitableNode(needed) ?? {};
  return {
    title: `Additional nodes needed: no room for ${servers}`,
    detail: [because, sentence, remedy].filter(Boolean).join(" "),
  };
}

/** @param needed undefined if every server has a slot */
export function reportMissingSlots(
  incidents: Pick<Incidents, "report" | "close">,
  key: string,
  needed: PlacementFailure | undefined,
  causes: ShortageCauses = {},
): void {
  if (!needed) {
    void incidents.close(key, "every server has a node");
    return;
  }
  const { component, missing } = needed;
  const { title, detail } = describeShortage(needed, causes);
  void incidents.report({
    key,
    kind: "nodes-needed",
    title,
    severity: "critical",
    subject: component,
    detail,
    text: detail,
    evidence: { component, missing },
  });
}
