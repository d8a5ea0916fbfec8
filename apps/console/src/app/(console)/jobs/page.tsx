import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { JobsPanel } from "@/features/jobs/jobs-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Jobs" };

export default async function JobsPage() {
  const { queryClient, trpc } = await manager();
  await queryClient.prefetchQuery(trpc.jobs.list.queryOptions());
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <JobsPanel />
    </HydrationBoundary>
  );
}
