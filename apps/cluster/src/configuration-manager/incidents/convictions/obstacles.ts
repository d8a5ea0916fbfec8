/** The reasons for which a convicted server is not replaced now. Each is a sentence for its incident. */

import type { ConvictionRecord } from "../../storage/conviction-records.ts";
import type { ConvictionParts } from "./parts.ts";
import { needsRebuild } from "./replacement.ts";

export const DAY_MS = 24 * 3_600_000;
/** Automatic replacements of one replica or acceptance test server in 24 hours. @limit Rate limits */
const REPLACEMENTS_PER_DAY_MAX = 3;

const byHand = ({ server }: ConvictionRecord): string => `run redoubt server conviction replace ${server}`;

/** What an administrator's request overrides: the switch, and the limits that prevent endless replacement. */
export function policyObstacle(
  record: ConvictionRecord,
  records: readonly ConvictionRecord[],
  { isAutomatic, now }: { readonly isAutomatic: boolean; readonly now: number },
): string | undefined {
  if (record.requestedBy !== undefined) return undefined;
  if (!isAutomatic) return `automatic replacement is off; ${byHand(record)}`;
  if (record.isDrill) return undefined;
  const recent = records.filter(
    ({ server, isDrill, startedAt }) =>
      server === record.server && !isDrill && startedAt !== undefined && now - startedAt < DAY_MS,
  );
  if (recent.length >= REPLACEMENTS_PER_DAY_MAX)
    return `it was replaced ${REPLACEMENTS_PER_DAY_MAX} times within 24 hours; find the cause, then ${byHand(record)}`;
  if (!record.isProved && recent.some(({ isProved }) => !isProved))
    return `it was already replaced without proof within 24 hours; find the cause, then ${byHand(record)}`;
  return undefined;
}

/** Why the cluster cannot do without the server now. An administrator cannot override the quorum. */
export function safetyObstacle(
  { registry, membership, gate }: ConvictionParts,
  record: ConvictionRecord,
): string | undefined {
  const { server, requestedBy } = record;
  if (membership.find(server)?.ended !== undefined) return "it is stopped; start it to have it replaced";
  const node = membership.nodeOf(server);
  if (registry.node(node)?.state !== "up") return `the agent of ${node} does not report`;
  const disruption = needsRebuild(record) ? "rebuild" : "stop";
  const wait = gate.obstacleTo([server], disruption, { trustsConvicted: true });
  if (wait) return wait.detail;
  // Beyond t faults, the data that a rebuild deletes may be the only correct copy.
  const isBeyond = record.component === "state-replica" && gate.obstacleTo([server], disruption) !== undefined;
  return isBeyond && requestedBy === undefined
    ? `too few replicas that are not convicted would remain; review the evidence, then ${byHand(record)}`
    : undefined;
}
