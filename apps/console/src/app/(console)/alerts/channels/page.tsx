import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { ChannelsPanel } from "@/features/alerts/channels-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Alert channels" };

export default async function ChannelsPage() {
  const { queryClient, trpc } = await manager();
  await queryClient.prefetchQuery(trpc.senders.show.queryOptions());
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <ChannelsPanel />
    </HydrationBoundary>
  );
}
