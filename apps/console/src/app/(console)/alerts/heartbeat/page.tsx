import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { HeartbeatPanel } from "@/features/alerts/heartbeat";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Outside heartbeat" };

export default async function HeartbeatPage() {
  const { queryClient, trpc } = await manager();
  await queryClient.prefetchQuery(trpc.monitoring.heartbeat.queryOptions());
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <HeartbeatPanel />
    </HydrationBoundary>
  );
}
