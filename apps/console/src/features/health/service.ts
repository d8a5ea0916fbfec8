/** The one status of the service that every page shows. Pure. */
import type { ClusterStatus } from "../../live/types.ts";
import { inert } from "../../text/inert.ts";
import type { Tone } from "../../ui/tone.ts";
import { groupOrder, groupTitles, toleranceOf } from "../overview/tolerance.ts";

export const serviceStates = {
  healthy: { word: "Healthy", tone: "good" },
  "at-risk": { word: "At risk", tone: "warn" },
  down: { word: "Down", tone: "bad" },
  unknown: { word: "Unknown", tone: "idle" },
} as const satisfies Record<string, { word: string; tone: Tone }>;

export interface Service {
  state: keyof typeof serviceStates;
  reason: string;
  detail?: string | undefined;
  /** The page that shows more. */
  href: string;
}

export type ServiceFacts = Pick<ClusterStatus, "nodes" | "degrees" | "actions" | "convictions"> & {
  health: Pick<ClusterStatus["health"], "state" | "symptom" | "findings">;
};

type Cause = Omit<Service, "state">;

export const unknownService: Service = {
  state: "unknown",
  reason: "The configuration manager is not responding",
  detail: "The service may still work: requests do not need the manager.",
  href: "/nodes",
};

const capitalised = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

export function serviceOf(facts: ServiceFacts): Service {
  const shown = (state: Service["state"], { reason, detail, href }: Cause): Service => ({
    state,
    reason: inert(reason),
    detail: detail && inert(detail),
    href,
  });
  const outage = outageOf(facts);
  if (outage) return shown("down", outage);
  const [risk, ...others] = risksOf(facts);
  if (risk)
    return shown(
      "at-risk",
      others.length > 0 ? { ...risk, reason: `${risk.reason}, and ${others.length} more` } : risk,
    );
  if (facts.health.state === "outage")
    return shown("at-risk", { reason: "Recovering from an outage", href: "/incidents" });
  const scaling = facts.actions?.filter(({ kind }) => kind === "degree-change") ?? [];
  // A growing group has fewer servers than it should, but no fewer than it had.
  const short = groupsWith(facts, "warn", "bad").find((component) => !scaling.length || !isChanging(facts, component));
  if (short || facts.health.state === "degraded") {
    const reason = `${short ? groupTitles[short] : "A group"}: less fault tolerance than designed`;
    return shown("at-risk", { reason, href: "/replication" });
  }
  if (scaling[0]) return shown("healthy", { reason: scaling[0].title, href: "/replication" });
  return shown("healthy", { reason: "All servers are up", href: "/" });
}

const groupsWith = ({ degrees }: ServiceFacts, ...tones: Tone[]) =>
  groupOrder.filter((component) => {
    const degree = degrees[component];
    return degree !== undefined && tones.includes(toleranceOf(component, degree).tone);
  });

const isChanging = ({ nodes }: ServiceFacts, group: (typeof groupOrder)[number]): boolean =>
  nodes.some(({ servers }) =>
    servers.some(({ component, hosts, change }) => change && (component === group || hosts?.includes(group))),
  );

function outageOf(facts: ServiceFacts): Cause | undefined {
  const { state, symptom, findings } = facts.health;
  if (state !== "outage") return undefined;
  const finding = findings.find(({ level }) => level === "outage");
  if (finding) return { reason: finding.title, detail: finding.detail, href: "/nodes#resources" };
  return symptom && { reason: capitalised(symptom.title), detail: symptom.detail, href: "/nodes" };
}

/** A cause comes before its effects, and a node that is down stands for its servers. */
function risksOf({ nodes, health, actions = [], convictions }: ServiceFacts): Cause[] {
  const isLost = ({ state }: ServiceFacts["nodes"][number]) => ["down", "isolated", "flapping"].includes(state);
  const servers = nodes.flatMap((node) => (isLost(node) ? [] : node.servers)).filter(({ change }) => !change);
  return [
    ...nodes
      .filter(isLost)
      .map(({ name, state, cause }) => ({ reason: `${name} is ${state}`, detail: cause, href: `/nodes/${name}` })),
    ...health.findings
      .filter(({ level }) => level === "degraded")
      .map(({ title, detail }) => ({ reason: title, detail, href: convictions ? "/isolation" : "/nodes#resources" })),
    ...servers
      .filter(({ state, unready }) => state !== "up" || unready)
      .map(({ name, state, cause, unready }) => ({
        reason: `${name} is ${state === "up" ? "not ready" : state}`,
        detail: cause ?? unready,
        href: `/servers/${name}`,
      })),
    ...actions
      .filter(({ kind, isStuck }) => kind === "degree-change" && isStuck)
      .map(({ title, detail }) => ({ reason: `${title} is stuck`, detail, href: "/replication" })),
  ];
}
