import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { ErasurePanel } from "@/features/erasure/erasure-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Erasure" };

export default async function ErasurePage() {
  const { queryClient, trpc } = await manager();
  await Promise.all([
    queryClient.prefetchQuery(trpc.erasures.waiting.queryOptions({})),
    queryClient.prefetchQuery(trpc.erasures.list.queryOptions({})),
    queryClient.prefetchQuery(trpc.holds.list.queryOptions()),
  ]);
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <ErasurePanel />
    </HydrationBoundary>
  );
}
