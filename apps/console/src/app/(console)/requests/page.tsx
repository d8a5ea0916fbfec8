import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { createLoader } from "nuqs/server";
import { logInput, logParsers } from "@/features/requests/log";
import { RequestsPanel } from "@/features/requests/requests-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Requests" };

export default async function RequestsPage({ searchParams }: PageProps<"/requests">) {
  const { queryClient, trpc } = await manager();
  const view = createLoader(logParsers)(await searchParams);
  await Promise.all([
    queryClient.prefetchQuery(trpc.requests.search.queryOptions(logInput(view))),
    queryClient.prefetchQuery(trpc.conflicts.list.queryOptions()),
  ]);
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <RequestsPanel />
    </HydrationBoundary>
  );
}
