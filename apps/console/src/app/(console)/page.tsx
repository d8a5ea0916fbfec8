import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import { createLoader } from "nuqs/server";
import { OverviewPanel } from "@/features/overview/overview-panel";
import { trafficInput, trafficView } from "@/features/overview/traffic-range";
import { manager } from "@/server/manager";

export default async function OverviewPage({ searchParams }: PageProps<"/">) {
  const { queryClient, trpc } = await manager();
  const view = await createLoader(trafficView)(searchParams);
  // The layout has already fetched the status.
  await Promise.all([
    queryClient.prefetchQuery(trpc.cluster.trafficHistory.queryOptions(trafficInput(view))),
    queryClient.prefetchQuery(trpc.cluster.nodes.queryOptions()),
    queryClient.prefetchQuery(trpc.cluster.operations.queryOptions()),
    queryClient.prefetchQuery(trpc.setup.checklist.queryOptions()),
  ]);
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <OverviewPanel />
    </HydrationBoundary>
  );
}
