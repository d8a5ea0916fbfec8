import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { notFound } from "next/navigation";
import { JobPanel } from "@/features/quarantine/jobs";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Decision" };

export default async function JobPage({ params }: PageProps<"/quarantine/jobs/[jobId]">) {
  const { jobId } = await params;
  if (!/^[0-9a-f-]{36}$/.test(jobId)) notFound();
  const { queryClient, trpc } = await manager();
  await queryClient.prefetchQuery(trpc.quarantine.job.queryOptions({ jobId }));
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <JobPanel jobId={jobId} />
    </HydrationBoundary>
  );
}
