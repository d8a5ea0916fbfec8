/**
 * Routes a request: evaluates its version's access templates on the input to find its object clusters and its home
 * cluster.
 */
import { OBJECT_CLUSTERS, type ObjectClusterNumber } from "@redoubt/shared";
import type { Refusal } from "../problems.ts";
import type { RegulatedApplication } from "../types.ts";

export interface Access {
  /** Ascending. */
  readonly clusters: readonly ObjectClusterNumber[];
  readonly home: ObjectClusterNumber;
}

/** Seed and time cannot change the object clusters: the contract allows `$new` only where it does not choose one. */
export function findAccess(
  application: RegulatedApplication,
  operation: string,
  inputText: string,
  principal: string,
): Access | Refusal {
  const access = application.evaluateAccess(operation, inputText, { principal, now: 0, seed: "" });
  if (!access.ok) return { problem: "malformed-request", counted: "access", detail: access.error };
  const clusters = new Set<ObjectClusterNumber>();
  for (const { object } of access.value) {
    const cluster = application.clusterOf(object);
    if (cluster === undefined)
      return { problem: "malformed-request", counted: "access", detail: `no object ${object}` };
    clusters.add(cluster);
  }
  if (application.operationOf(operation)?.spansClusters)
    for (let cluster = 0; cluster < OBJECT_CLUSTERS; cluster++) clusters.add(cluster);
  const ascending = [...clusters].sort((left, right) => left - right);
  const [lowest] = ascending;
  if (lowest === undefined)
    return { problem: "malformed-request", counted: "access", detail: "the input names no object" };
  const named = application.isReadOnly(operation) ? undefined : application.homeOf(operation, inputText);
  return { clusters: ascending, home: named !== undefined && clusters.has(named) ? named : lowest };
}

/** True if both have the same object clusters and home cluster, whichever versions computed them. */
export const isSameRoute = (before: Access, after: Access): boolean =>
  before.home === after.home && before.clusters.join() === after.clusters.join();
