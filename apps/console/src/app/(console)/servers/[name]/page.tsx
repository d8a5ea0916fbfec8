import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { ServerPanel } from "@/features/nodes/server-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Server" };

export default async function ServerPage({ params }: { params: Promise<{ name: string }> }) {
  const { queryClient, trpc } = await manager();
  await queryClient.prefetchQuery(trpc.cluster.nodes.queryOptions());
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <ServerPanel name={(await params).name} />
    </HydrationBoundary>
  );
}
