import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { ApprovalsPanel } from "@/features/approvals/approvals-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Approvals" };

export default async function ApprovalsPage() {
  const { queryClient, trpc } = await manager();
  await queryClient.prefetchQuery(trpc.approvals.list.queryOptions());
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <ApprovalsPanel />
    </HydrationBoundary>
  );
}
