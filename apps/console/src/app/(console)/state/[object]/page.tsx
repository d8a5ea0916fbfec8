import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { createLoader } from "nuqs/server";
import { ObjectPanel } from "@/features/state-explorer/object-panel";
import { historyInput, placeParsers } from "@/features/state-explorer/place";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Object" };

export default async function ObjectPage({ params, searchParams }: PageProps<"/state/[object]">) {
  const object = decodeURIComponent((await params).object);
  const { queryClient, trpc } = await manager();
  const place = await createLoader(placeParsers)(searchParams);
  await queryClient.prefetchQuery(trpc.state.show.queryOptions(historyInput(object, place.before)));
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <ObjectPanel object={object} />
    </HydrationBoundary>
  );
}
