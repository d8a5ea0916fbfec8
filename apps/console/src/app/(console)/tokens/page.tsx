import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { TokensPanel } from "@/features/tokens/tokens-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "API tokens" };

export default async function TokensPage() {
  const { queryClient, trpc } = await manager();
  await queryClient.prefetchQuery(trpc.tokens.list.queryOptions());
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <TokensPanel />
    </HydrationBoundary>
  );
}
