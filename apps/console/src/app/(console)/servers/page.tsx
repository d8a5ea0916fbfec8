import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { ServersPanel } from "@/features/nodes/servers-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Servers" };

export default async function ServersPage() {
  const { queryClient, trpc } = await manager();
  await Promise.all([
    queryClient.prefetchQuery(trpc.cluster.nodes.queryOptions()),
    queryClient.prefetchQuery(trpc.servers.ages.queryOptions()),
  ]);
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <ServersPanel />
    </HydrationBoundary>
  );
}
