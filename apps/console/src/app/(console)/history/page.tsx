import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { HistoryPanel } from "@/features/history/history-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "History" };

export default async function HistoryPage() {
  const { queryClient, trpc } = await manager();
  await Promise.all([
    queryClient.prefetchQuery(trpc.history.checks.queryOptions()),
    queryClient.prefetchQuery(trpc.repairs.list.queryOptions()),
    queryClient.prefetchQuery(trpc.applications.status.queryOptions()),
  ]);
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <HistoryPanel />
    </HydrationBoundary>
  );
}
