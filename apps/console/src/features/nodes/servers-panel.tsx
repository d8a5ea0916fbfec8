"use client";
import { useQuery } from "@tanstack/react-query";
import { useStale } from "@/live/as-of";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import { PageHeader } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { orderByTrouble } from "./order";
import { Rejuvenation } from "./rejuvenation";
import { ServersTable } from "./servers-table";

export function ServersPanel() {
  const { data, error } = useQuery({ ...useTRPC().cluster.nodes.queryOptions(), refetchInterval: beatMs });
  const stale = useStale(data?.[0]?.asOf ?? "1970-01-01T00:00:00.000Z");
  return (
    <>
      <PageHeader title="Servers" sentence="Each node's agent starts, monitors and restarts its servers." />
      {data === undefined ? (
        <Unavailable error={error} what="the servers" />
      ) : (
        <ServersTable nodes={orderByTrouble(data)} stale={stale} />
      )}
      <Rejuvenation />
    </>
  );
}
