import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { BackupsPanel } from "@/features/backups/backups-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Backups" };

export default async function BackupsPage() {
  const { queryClient, trpc } = await manager();
  await queryClient.prefetchQuery(trpc.backups.show.queryOptions());
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <BackupsPanel />
    </HydrationBoundary>
  );
}
