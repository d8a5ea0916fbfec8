import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { createLoader } from "nuqs/server";
import { ChannelsPanel } from "@/features/alerts/channels-panel";
import { deliveriesPageInput, deliveriesParsers } from "@/features/alerts/inputs";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Alert channels" };

export default async function ChannelsPage({ searchParams }: PageProps<"/alerts/channels">) {
  const { queryClient, trpc } = await manager();
  const deliveries = deliveriesPageInput(createLoader(deliveriesParsers)(await searchParams));
  await Promise.all([
    queryClient.prefetchQuery(trpc.senders.show.queryOptions()),
    queryClient.prefetchQuery(trpc.monitoring.heartbeat.queryOptions()),
    queryClient.prefetchQuery(trpc.subscriptions.deliveries.queryOptions(deliveries)),
  ]);
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <ChannelsPanel />
    </HydrationBoundary>
  );
}
