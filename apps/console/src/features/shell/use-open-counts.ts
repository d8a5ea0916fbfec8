"use client";
import type { Finding } from "@redoubt/shared";
import { useQuery } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import type { IncidentGroup } from "@/live/types";
import { openIncidentsInput, undecidedInput } from "./open-counts";

export interface OpenItems {
  incidents: readonly IncidentGroup[];
  /** Quarantined requests that have no decision yet. */
  undecided: number;
  findings: Partial<Record<Finding, number>>;
  /** The last query failed, so there may be more. */
  isUnknown: boolean;
}

/** What is waiting for an administrator. */
export function useOpenItems(): OpenItems {
  const trpc = useTRPC();
  const quarantine = useQuery({ ...trpc.quarantine.list.queryOptions(undecidedInput), refetchInterval: 30_000 });
  // An incident is created a moment after its first event, so events alone would miss it.
  const incidents = useQuery({ ...trpc.incidents.groups.queryOptions(openIncidentsInput), refetchInterval: 10_000 });
  return {
    incidents: incidents.data ?? [],
    undecided: quarantine.data?.total ?? 0,
    findings: quarantine.data?.undecided ?? {},
    isUnknown: quarantine.isError || incidents.isError,
  };
}
