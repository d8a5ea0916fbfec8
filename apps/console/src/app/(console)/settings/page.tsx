import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { SettingsPanel } from "@/features/settings/settings-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Settings" };

export default async function SettingsPage() {
  const { queryClient, trpc } = await manager();
  await queryClient.prefetchQuery(trpc.config.show.queryOptions());
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <SettingsPanel />
    </HydrationBoundary>
  );
}
