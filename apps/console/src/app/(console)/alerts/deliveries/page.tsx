import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { DeliveriesPanel } from "@/features/alerts/deliveries-panel";
import { deliveriesPageInput } from "@/features/alerts/inputs";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Alert deliveries" };

export default async function DeliveriesPage({ searchParams }: { searchParams: Promise<{ after?: unknown }> }) {
  const { queryClient, trpc } = await manager();
  const input = deliveriesPageInput((await searchParams).after);
  await queryClient.prefetchQuery(trpc.subscriptions.deliveries.queryOptions(input));
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <DeliveriesPanel />
    </HydrationBoundary>
  );
}
