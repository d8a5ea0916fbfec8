import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { EndUsersPanel } from "@/features/end-users/end-users-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "End users" };

export default async function EndUsersPage() {
  const { queryClient, trpc } = await manager();
  await queryClient.prefetchQuery(trpc.endUsers.searchable.queryOptions());
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <EndUsersPanel />
    </HydrationBoundary>
  );
}
