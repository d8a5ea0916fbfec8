import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { SilencesPanel } from "@/features/alerts/silences";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Silences" };

export default async function SilencesPage() {
  const { queryClient, trpc } = await manager();
  await Promise.all([
    queryClient.prefetchQuery(trpc.silences.list.queryOptions()),
    queryClient.prefetchQuery(trpc.maintenance.list.queryOptions()),
  ]);
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <SilencesPanel />
    </HydrationBoundary>
  );
}
