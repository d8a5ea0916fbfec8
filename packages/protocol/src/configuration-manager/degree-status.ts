/**
 * The current status of a replication degree: the desired, actual and required numbers of servers, and how many faults
 * the group tolerates by design and right now. Pure.
 */
import { faultsToleratedBy, majority, weakQuorum } from "../quorum.ts";
import type { ServerComponent } from "./placement.ts";

export interface DegreeStatus {
  readonly wanted: number;
  readonly live: number;
  /** The minimum number of servers that the component needs to work. */
  readonly quorum: number;
  readonly faultsToleratedNow: number;
  readonly faultsToleratedByDesign: number;
}

/**
 * How a group tolerates faults: by majority (masters), weak quorum (replicas, collocated testers) or any one member.
 */
type Kind = "majority" | "vouching" | "any";

function kindOf(component: ServerComponent, collocated: boolean): Kind {
  if (component === "state-master") return "majority";
  if (component === "state-replica") return "vouching";
  if (component === "acceptance-test-server" && collocated) return "vouching";
  return "any";
}

/**
 * @param collocated true in the optimized profile, where acceptance tests run beside the replicas and count like them
 */
export function degreeStatus(
  component: ServerComponent,
  wanted: number,
  live: number,
  collocated: boolean,
): DegreeStatus {
  const kind = kindOf(component, collocated);
  const byDesign = kind === "any" ? Math.max(0, wanted - 1) : faultsToleratedBy(wanted);
  const quorum = kind === "any" ? 1 : kind === "majority" ? majority(wanted) : weakQuorum(byDesign);
  const now = Math.max(0, Math.min(byDesign, live - quorum));
  return { wanted, live, quorum, faultsToleratedNow: now, faultsToleratedByDesign: byDesign };
}

/** The number of servers needed to tolerate `faults` faults. */
export function countForFaults(component: ServerComponent, faults: number, collocated: boolean): number {
  return kindOf(component, collocated) === "any" ? faults + 1 : 2 * faults + 1;
}
