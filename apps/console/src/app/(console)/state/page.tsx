import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { createLoader } from "nuqs/server";
import { objectsInput, searchParsers, versionsInput } from "@/features/state-explorer/search";
import { StatePanel } from "@/features/state-explorer/state-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "State" };

export default async function StatePage({ searchParams }: PageProps<"/state">) {
  const { queryClient, trpc } = await manager();
  const search = await createLoader(searchParsers)(searchParams);
  const { request: requestId } = search;
  await Promise.all([
    search.show === "objects"
      ? queryClient.prefetchQuery(trpc.state.list.queryOptions(objectsInput(search)))
      : queryClient.prefetchQuery(trpc.state.versions.queryOptions(versionsInput(search))),
    requestId !== "" && queryClient.prefetchQuery(trpc.requests.show.queryOptions({ requestId })),
  ]);
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <StatePanel />
    </HydrationBoundary>
  );
}
