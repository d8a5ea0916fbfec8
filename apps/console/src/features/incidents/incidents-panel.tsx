"use client";
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { useQueryStates } from "nuqs";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { IncidentGroup } from "@/live/types";
import { formatCount } from "@/text/format";
import { inert } from "@/text/inert";
import { classes } from "@/ui/classes";
import { isFiltered } from "@/ui/forms/url-state";
import { PlainLink } from "@/ui/link";
import { Empty, PageHeader } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Ago } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { FilterBar } from "./filter-bar";
import { Owner, Severity } from "./incident-parts";
import { filterParsers, incidentsInput, incidentsShown } from "./inputs";

export function IncidentsPanel() {
  const trpc = useTRPC();
  const [filter] = useQueryStates(filterParsers);
  const { data, error } = useQuery({
    ...trpc.incidents.groups.queryOptions(incidentsInput(filter)),
    placeholderData: keepPreviousData,
    refetchInterval: beatMs,
  });
  return (
    <>
      <PageHeader title="Incidents" sentence="Open incidents come first, the most severe at the top." />
      <FilterBar />
      {data === undefined ? (
        <Unavailable error={error} what="the incidents" />
      ) : data.length === 0 ? (
        <Empty title={isFiltered(filter) ? "No matching incidents" : "No incidents"} />
      ) : (
        <IncidentsTable incidents={data} />
      )}
      {data?.length === incidentsShown && (
        <p className="mt-2 text-ink-soft text-xs">
          Showing the first {incidentsShown}. Use the filters to find others.
        </p>
      )}
    </>
  );
}

function IncidentsTable({ incidents }: { incidents: readonly IncidentGroup[] }) {
  return (
    <Table label="Incidents" stacks>
      <Head titles={["Severity", "Incident", { figures: "Count" }, "Opened", "Owner"]} />
      <tbody>
        {incidents.map((incident) => (
          <Row key={incident.incidentId}>
            <Cell>
              <Severity incident={incident} />
            </Cell>
            <RowHeader className={classes("w-full", incident.closedAt !== null && "text-ink-soft")}>
              <span className="line-clamp-2 wrap-anywhere">
                <PlainLink href={`/incidents/${incident.incidentId}`} prefetch={false}>
                  {inert(incident.title.replace(/\.$/, ""))}
                </PlainLink>
              </span>
              {incident.closedAt === null && incident.silencedUntil !== null && (
                <span className="font-normal text-ink-faint text-xs">Silenced</span>
              )}
            </RowHeader>
            <Cell data-label="Count" numeric>
              {formatCount(incident.count)}
            </Cell>
            <Cell>
              <Ago iso={incident.openedAt} />
            </Cell>
            <Cell className="whitespace-nowrap">
              <Owner incident={incident} />
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
