import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { IsolationPanel } from "@/features/isolation/isolation-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Isolation" };

export default async function IsolationPage() {
  const { queryClient, trpc } = await manager();
  await Promise.all([
    queryClient.prefetchQuery(trpc.cluster.nodes.queryOptions()),
    queryClient.prefetchQuery(trpc.detectors.show.queryOptions()),
  ]);
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <IsolationPanel />
    </HydrationBoundary>
  );
}
