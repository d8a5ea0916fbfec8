import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { RetentionPanel } from "@/features/retention/retention-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Retention" };

export default async function RetentionPage() {
  const { queryClient, trpc } = await manager();
  await queryClient.prefetchQuery(trpc.retention.show.queryOptions());
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <RetentionPanel />
    </HydrationBoundary>
  );
}
