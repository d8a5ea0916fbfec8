/**
 * Plans a change in the number of servers: which server starts where, which stops, and whether the group stays
 * available at every step. A plan is data; the manager executes it and the registry monitors it.
 *
 * Only added and removed servers are affected: a server that stays is never restarted, moved or renamed.
 */
import type { ServerName } from "@redoubt/shared";
import { type DegreeStatus, degreeStatus, type Testers } from "./degree-status.ts";
import { describeSpread, spreadOf } from "./failure-domains.ts";
import { chooseLeaving, type Leaving, type LeavingQuestion, leavesByNumber } from "./leaving.ts";
import {
  domainOf,
  type Placement,
  type PlacementFailure,
  placeServers,
  type ServerComponent,
  type WantedCounts,
} from "./placement.ts";

export interface PlannedStep {
  readonly action: "start" | "drain" | "stop";
  readonly server: ServerName;
  readonly node: string;
  readonly why: string;
  readonly liveAfter: number;
  readonly faultsToleratedAfter: number;
}

export interface PlannedVerdict {
  readonly ok: boolean;
  readonly sentence: string;
}

export interface Blocker {
  readonly sentence: string;
  readonly remedy: string;
}

export interface DegreePlanning {
  readonly from: DegreeStatus;
  readonly to: DegreeStatus;
  readonly steps: readonly PlannedStep[];
  readonly availability: PlannedVerdict;
  readonly durability: PlannedVerdict;
  /** Whether the group then survives the loss of a failure domain; absent if it cannot be placed. */
  readonly domains?: PlannedVerdict;
  readonly warnings: readonly string[];
  readonly blockers: readonly Blocker[];
  /** The number of servers for which no node has a free slot. */
  readonly missingSlots: number;
}

export interface DegreeQuestion extends LeavingQuestion, Testers {
  readonly wanted: WantedCounts;
  /** The number of the component's servers that are up. */
  readonly live: number;
}

/** A new stateful server counts once it has copied the state, and a removed one leaves its group before it stops. */
export const keepsState = (component: ServerComponent): boolean =>
  component === "state-replica" || component === "state-master";

/**
 * The sizes that a group passes through, ending with the target. A stateful group grows by two servers at a time, because
 * its current servers are a quorum of the next size but not of a larger one.
 */
export function stagesOf(component: ServerComponent, current: number, target: number): number[] {
  const stages: number[] = [];
  if (keepsState(component)) for (let size = current + 2; size < target; size += 2) stages.push(size);
  return [...stages, target];
}

const serversOf = (count: number): string => `${count} server${count === 1 ? "" : "s"}`;

export function planDegreeChange(question: DegreeQuestion): DegreePlanning {
  const { component, target, nodes, wanted, placement, live } = question;
  const current = wanted[component] ?? 0;
  const from = degreeStatus(component, current, live, question);
  const to = degreeStatus(component, target, target, question);
  const base = { from, to, durability: durabilityOf(question), warnings: warningsOf(question) };
  const leaving = chooseLeaving(question);
  const names = leaving.map(({ server }) => server);
  const placed = placeServers(nodes, { ...wanted, [component]: target }, placement, names);
  if (!placed.ok) {
    const { missing } = placed.error;
    const slots = `${missing} free slot${missing === 1 ? "" : "s"}`;
    const blocker = noSuitableNode(placed.error) ?? {
      sentence: `${missing} more slot${missing === 1 ? " is" : "s are"} needed than the nodes have free.`,
      remedy: `Add nodes with ${slots}, or ask for ${target - missing}.`,
    };
    const availability = { ok: false, sentence: blocker.sentence };
    return { ...base, steps: [], availability, blockers: [blocker], missingSlots: missing };
  }
  const steps = stepsBetween(question, placed.value, leaving);
  const lowest = steps.reduce((least, step) => Math.min(least, step.liveAfter), live);
  const stages = stagesOf(component, current, target);
  // Each stage adds two servers and raises the quorum by one, so the first is the tightest.
  const [first = target] = stages;
  // A single server is no quorum of three, but it decides alone until the new ones have joined.
  const size = keepsState(component) && current === 1 ? current : first;
  const { quorum } = degreeStatus(component, size, size, question);
  const staged = stages.length > 1 ? `The group grows in stages (${[current, ...stages].join(" → ")}). ` : "";
  const availability =
    lowest >= quorum
      ? {
          ok: true,
          sentence: `${staged}At least ${serversOf(lowest)} ${lowest === 1 ? "is" : "are"} up at every step; the quorum is ${quorum}${staged && " in the first stage"}.`,
        }
      : { ok: false, sentence: `Only ${serversOf(lowest)} would be up at some step; the quorum is ${quorum}.` };
  const blockers = atRisk(question, from, names);
  if (blockers.length === 0 && !availability.ok)
    blockers.push({
      sentence: availability.sentence,
      remedy: `Start or replace ${question.down?.join(", ") || "the servers that are down"} first.`,
    });
  const spread = spreadOf(component, { nodes, placement: placed.value, acceptanceFaults: question.acceptanceFaults });
  const domains = { ok: spread.toleratedByDesign > 0, sentence: describeSpread(component, spread) };
  return { ...base, steps, availability, domains, blockers, missingSlots: 0 };
}

/** The refusal when the nodes' roles or states are the obstacle; undefined when they are only full. */
export function noSuitableNode({ component, cause }: Omit<PlacementFailure, "missing">): Blocker | undefined {
  if (cause === undefined) return undefined;
  const invite = `Add a host with that role: redoubt node invite NAME --roles ${component}`;
  return cause === "no-role"
    ? { sentence: `No node has the role ${component}.`, remedy: invite }
    : { sentence: `Every node that may run a ${component} is down or being removed.`, remedy: invite };
}

function durabilityOf({ component, target, wanted }: DegreeQuestion): PlannedVerdict {
  if (component === "traffic-regulator")
    return {
      ok: true,
      sentence:
        "A standby copies the primary's logs before it counts. A primary that is removed hands over to a standby first.",
    };
  if (component === "configuration-manager")
    return { ok: true, sentence: "All managers share one database; a standby takes over when the primary stops." };
  if (!keepsState(component))
    return { ok: true, sentence: "These servers keep no state: nothing has to be copied and nothing can be lost." };
  if (component === "state-master" && target > (wanted[component] ?? 0))
    return {
      ok: true,
      sentence: "Each new master counts once it has the current state, and fills its database afterwards.",
    };
  const sentence =
    target > (wanted[component] ?? 0)
      ? "Each new server copies the state from the others before it counts; until then the old degree holds."
      : `Everything is on each of the ${target} that stay; a server stops after it has left its group.`;
  return { ok: true, sentence };
}

/** A stateful group needs its quorum to shrink, and must not shrink while a member that would stay is down. */
function atRisk(question: DegreeQuestion, { live, quorum }: DegreeStatus, leaving: readonly ServerName[]): Blocker[] {
  const { component, down = [] } = question;
  if (!keepsState(component) || leaving.length === 0) return [];
  const are = (servers: readonly ServerName[]): string =>
    `${servers.join(", ")} ${servers.length === 1 ? "is" : "are"}`;
  if (live < quorum)
    return [
      {
        sentence: `The group needs ${quorum} working servers to change its members, and has ${live}${down.length > 0 ? `: ${are(down)} not up` : ""}.`,
        remedy: `Bring ${serversOf(quorum - live)} back first. If that is impossible, restore a backup.`,
      },
    ];
  const staying = down.filter((server) => !leaving.includes(server));
  if (staying.length === 0) return [];
  const sentence = `${are(staying)} down: without ${leaving.join(", ")} the group would tolerate fewer faults than configured, and one more fault could stop the service.`;
  const other = leavesByNumber(question) ? " Kubernetes removes only the highest-numbered pods." : "";
  return [
    { sentence: sentence + other, remedy: `Start ${staying.join(", ")} first: redoubt server start ${staying[0]}` },
  ];
}

const REASONS = {
  state: {
    start: "copies the state from the others, then counts",
    drain: "leaves the group; the others have everything it has",
  },
  master: {
    start: "copies the current state from the others, then counts",
    drain: "leaves the group; the others have everything it has",
  },
  none: { start: "", drain: "gets no more requests; those it has are finished or run elsewhere" },
} as const;

function stepsBetween(
  question: DegreeQuestion,
  after: readonly Placement[],
  leaving: readonly Leaving[],
): PlannedStep[] {
  const { component, nodes, placement, live, down = [], target, wanted } = question;
  const of = (list: readonly Placement[]): Placement[] => list.filter((entry) => entry.component === component);
  const before = new Set(of(placement).map(({ server }) => server));
  const steps: PlannedStep[] = [];
  const reasons = REASONS[component === "state-master" ? "master" : keepsState(component) ? "state" : "none"];
  let count = live;
  const current = wanted[component] ?? 0;
  const stages = stagesOf(component, current, target);
  const tolerated = (): number => {
    const size = stages.find((stage) => stage > current + steps.length) ?? target;
    return degreeStatus(component, size, count, question).faultsToleratedNow;
  };
  for (const { server, node } of of(after).filter((entry) => !before.has(entry.server))) {
    count += 1;
    const fewest = new Set(nodes.map(domainOf)).size > 1 ? "and its failure domain has the fewest" : "and the fewest";
    const place = `${node} has a free slot ${fewest} servers of this component`;
    const why = reasons.start === "" ? place : `${place}; it ${reasons.start}`;
    steps.push({ action: "start", server, node, why, liveAfter: count, faultsToleratedAfter: tolerated() });
  }
  for (const { server, node, why } of leaving) {
    const kept = { server, node, liveAfter: count, faultsToleratedAfter: tolerated() };
    steps.push({ action: "drain", ...kept, why: reasons.drain });
    // Removing a server that is down does not change the count.
    if (!down.includes(server)) count = Math.max(0, count - 1);
    steps.push({ action: "stop", server, node, why, liveAfter: count, faultsToleratedAfter: tolerated() });
  }
  return steps;
}

function warningsOf({ component, target, wanted, live }: DegreeQuestion): string[] {
  const current = wanted[component] ?? 0;
  const warnings: string[] = [];
  if (target === current) warnings.push(`There are ${current} servers already: nothing would change.`);
  if (live < current) warnings.push(`Only ${live} of ${current} servers are up.`);
  if (target === 1) warnings.push("With a single server, every fault causes an outage.");
  return warnings;
}
