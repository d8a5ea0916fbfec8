import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { EffectsPanel } from "@/features/effects/effects-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Effects" };

export default async function EffectsPage() {
  const { queryClient, trpc } = await manager();
  await queryClient.prefetchQuery(trpc.effects.show.queryOptions());
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <EffectsPanel />
    </HydrationBoundary>
  );
}
