import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { IncidentPanel } from "@/features/incidents/incident-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Incident" };

export default async function IncidentPage({ params }: { params: Promise<{ incidentId: string }> }) {
  const { incidentId } = await params;
  const { queryClient, trpc } = await manager();
  await Promise.all([
    queryClient.prefetchQuery(trpc.incidents.group.queryOptions({ incidentId })),
    queryClient.prefetchQuery(trpc.incidents.activity.queryOptions({ incidentId })),
  ]);
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <IncidentPanel incidentId={incidentId} />
    </HydrationBoundary>
  );
}
