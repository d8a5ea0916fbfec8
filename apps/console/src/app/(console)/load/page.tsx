import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { LoadPanel } from "@/features/load/load-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Load" };

export default async function LoadPage() {
  const { queryClient, trpc } = await manager();
  await queryClient.prefetchQuery(trpc.load.show.queryOptions());
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <LoadPanel />
    </HydrationBoundary>
  );
}
