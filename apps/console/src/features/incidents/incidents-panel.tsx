"use client";
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { useSearchParams } from "next/navigation";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { IncidentGroup } from "@/live/types";
import { Empty, PageHeader } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { FilterBar } from "./filter-bar";
import { IncidentEntry } from "./incident-entry";
import { incidentsInput, incidentsShown, readFilter } from "./inputs";

export function IncidentsPanel() {
  const trpc = useTRPC();
  const query = useSearchParams();
  const filter = readFilter((name) => query.get(name));
  const isFiltered = Object.values(filter).some((value) => value !== "");
  const { data, error } = useQuery({
    ...trpc.incidents.groups.queryOptions(incidentsInput(filter)),
    placeholderData: keepPreviousData,
    refetchInterval: beatMs,
  });
  return (
    <>
      <PageHeader
        title="Incidents"
        sentence="Related events are grouped into one incident until it is resolved. Open incidents are listed first."
      />
      <FilterBar filter={filter} isFiltered={isFiltered} />
      {data === undefined ? (
        <Unavailable error={error} what="the incidents" />
      ) : data.length === 0 ? (
        <Empty title={isFiltered ? "No matching incidents" : "No incidents"} />
      ) : (
        <ul className="divide-y divide-line border-line border-y">
          {openFirst(data).map((incident) => (
            <IncidentEntry key={incident.incidentId} incident={incident} />
          ))}
        </ul>
      )}
      {data?.length === incidentsShown && (
        <p className="mt-2 text-ink-soft text-xs">
          Showing the newest {incidentsShown}. Use the filters to find older ones.
        </p>
      )}
    </>
  );
}

function openFirst(incidents: readonly IncidentGroup[]): IncidentGroup[] {
  return incidents.toSorted(
    (one, other) =>
      Number(one.closedAt !== null) - Number(other.closedAt !== null) || other.openedAt.localeCompare(one.openedAt),
  );
}
