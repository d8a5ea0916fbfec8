/**
 * The current status of a replication degree: the desired, actual and required numbers of servers, and how many faults
 * the group tolerates by design and right now. Pure.
 */
import { faultsToleratedBy, majority, replicationDegree, weakQuorum } from "../quorum.ts";
import type { ServerComponent } from "./placement.ts";

export interface DegreeStatus {
  readonly wanted: number;
  readonly live: number;
  /** The minimum number of servers that the component needs to work. */
  readonly quorum: number;
  readonly faultsToleratedNow: number;
  readonly faultsToleratedByDesign: number;
}

/** Where the acceptance tests run. */
export interface Testers {
  /** True in the optimized profile, where they run beside the replicas and count like them. */
  readonly collocated: boolean;
  /** The basic profile's a: a verdict needs a+1 acceptance test servers. Default 0. */
  readonly acceptanceFaults?: number | undefined;
}

/** Such a group has 2f+1 servers. Any other needs a fixed number of them, however large it is. */
const isVoting = (component: ServerComponent, { collocated }: Testers): boolean =>
  component === "state-master" ||
  component === "state-replica" ||
  (component === "acceptance-test-server" && collocated);

const liarsAmong = (component: ServerComponent, { collocated, acceptanceFaults = 0 }: Testers): number =>
  component === "acceptance-test-server" && !collocated ? acceptanceFaults : 0;

function quorumOf(component: ServerComponent, wanted: number, testers: Testers): number {
  if (component === "state-master") return majority(wanted);
  return weakQuorum(isVoting(component, testers) ? faultsToleratedBy(wanted) : liarsAmong(component, testers));
}

export function degreeStatus(component: ServerComponent, wanted: number, live: number, testers: Testers): DegreeStatus {
  const quorum = quorumOf(component, wanted, testers);
  const byDesign = isVoting(component, testers) ? faultsToleratedBy(wanted) : Math.max(0, wanted - quorum);
  const now = Math.max(0, Math.min(byDesign, live - quorum));
  return { wanted, live, quorum, faultsToleratedNow: now, faultsToleratedByDesign: byDesign };
}

/** The number of servers needed to tolerate `faults` faults, and to outvote the acceptance test servers that may lie. */
export function countForFaults(component: ServerComponent, faults: number, testers: Testers): number {
  const liars = liarsAmong(component, testers);
  return isVoting(component, testers) ? replicationDegree(faults) : weakQuorum(liars) + Math.max(faults, liars);
}
