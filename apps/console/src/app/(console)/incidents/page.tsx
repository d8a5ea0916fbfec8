import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { createLoader } from "nuqs/server";
import { IncidentsPanel } from "@/features/incidents/incidents-panel";
import { filterParsers, incidentsInput } from "@/features/incidents/inputs";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Incidents" };

export default async function IncidentsPage({ searchParams }: PageProps<"/incidents">) {
  const { queryClient, trpc } = await manager();
  const filter = createLoader(filterParsers)(await searchParams);
  await queryClient.prefetchQuery(trpc.incidents.groups.queryOptions(incidentsInput(filter)));
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <IncidentsPanel />
    </HydrationBoundary>
  );
}
