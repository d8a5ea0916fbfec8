"use client";
/** The page of one incident, which its alert links to. */
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import { ParentLink } from "@/ui/link";
import { PageHeader } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { IncidentEntry } from "./incident-entry";

export function IncidentPanel({ incidentId }: { incidentId: string }) {
  const trpc = useTRPC();
  const { data, error } = useQuery({
    ...trpc.incidents.group.queryOptions({ incidentId }),
    refetchInterval: beatMs,
  });
  return (
    <>
      <PageHeader title={`Incident ${incidentId}`} above={<ParentLink href="/incidents">Incidents</ParentLink>} />
      {data === undefined ? (
        <Unavailable error={error} what="the incident" />
      ) : (
        <ul className="border-line border-y">
          <IncidentEntry incident={data} />
        </ul>
      )}
    </>
  );
}
