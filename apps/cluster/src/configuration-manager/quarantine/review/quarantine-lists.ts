/** The counts and groups of the quarantine's lists. */
import type { ManagerStore, QuarantineBrief, QuarantineGroupRows } from "@redoubt/database";
import {
  type Finding,
  findings,
  isDecided,
  type QuarantineState,
  quarantineStates,
  reviewStateTitles,
  undecidedStates,
} from "@redoubt/shared";
import { toSummary } from "./quarantine-item.ts";
import { stateOf, stateTitleOf } from "./evidence/standing.ts";
import type { QuarantineGroup } from "./types.ts";

const isUndecided = ({ state }: QuarantineBrief): boolean => !isDecided(state);

export async function countsOf(store: ManagerStore): Promise<Record<QuarantineState, number>> {
  const counts = await store.quarantine.counts("malformed");
  return Object.fromEntries(quarantineStates.map((state) => [state, counts[state] ?? 0])) as Record<
    QuarantineState,
    number
  >;
}

export async function undecidedOf(store: ManagerStore): Promise<Record<Finding, number>> {
  const counts = Object.fromEntries(findings.map((finding) => [finding, 0])) as Record<Finding, number>;
  for (const { finding, count } of await store.quarantine.findings(undecidedStates))
    counts[finding as Finding] += count;
  return counts;
}

export function toGroup({ key, rows, total, lastAt }: QuarantineGroupRows): QuarantineGroup[] {
  if (!rows[0]) return [];
  const first = toSummary(rows[0]);
  const states: QuarantineGroup["states"] = {};
  const standings = new Map<string, QuarantineGroup["standings"][number]>();
  for (const row of rows) {
    const [state, title] = [stateOf(row), stateTitleOf(row)];
    states[state] = (states[state] ?? 0) + 1;
    if (title !== reviewStateTitles.new)
      standings.set(title, { state, title, count: (standings.get(title)?.count ?? 0) + 1 });
  }
  return [
    {
      key,
      payloadKey: first.payloadKey,
      first,
      total,
      requestIds: rows.map(({ requestId }) => requestId),
      undecidedIds: rows.filter(isUndecided).map(({ requestId }) => requestId),
      rejected: rows.filter((row) => isUndecided(row) && !row.held).length,
      findings: [...new Set(rows.map((row) => toSummary(row).finding))],
      clients: [...new Set(rows.map(({ client }) => client ?? "unknown"))],
      hosts: [...new Set(rows.map(({ host }) => host))],
      states,
      standings: [...standings.values()],
      signatureId: rows.find(({ signatureId }) => signatureId !== null)?.signatureId ?? null,
      lastAt: lastAt.toISOString(),
    },
  ];
}
