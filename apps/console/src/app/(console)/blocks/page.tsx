import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { BlocksPanel } from "@/features/blocks/blocks-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Blocks" };

export default async function BlocksPage() {
  const { queryClient, trpc } = await manager();
  await Promise.all([
    queryClient.prefetchQuery(trpc.blocks.show.queryOptions()),
    queryClient.prefetchQuery(trpc.blocks.policy.queryOptions()),
  ]);
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <BlocksPanel />
    </HydrationBoundary>
  );
}
