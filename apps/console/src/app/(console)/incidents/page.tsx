import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { IncidentsPanel } from "@/features/incidents/incidents-panel";
import { incidentsInput, readFilter } from "@/features/incidents/inputs";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Incidents" };

export default async function IncidentsPage({ searchParams }: PageProps<"/incidents">) {
  const { queryClient, trpc } = await manager();
  const query = await searchParams;
  await queryClient.prefetchQuery(
    trpc.incidents.groups.queryOptions(incidentsInput(readFilter((name) => query[name]))),
  );
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <IncidentsPanel />
    </HydrationBoundary>
  );
}
