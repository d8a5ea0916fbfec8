import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { NodePanel } from "@/features/nodes/node-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Node" };

export default async function NodePage({ params }: { params: Promise<{ name: string }> }) {
  const { queryClient, trpc } = await manager();
  await Promise.all([
    queryClient.prefetchQuery(trpc.cluster.nodes.queryOptions()),
    queryClient.prefetchQuery(trpc.nodes.list.queryOptions()),
  ]);
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <NodePanel name={(await params).name} />
    </HydrationBoundary>
  );
}
