import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { ClientPanel } from "@/features/clients/client-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Client" };

export default async function ClientPage({ params }: { params: Promise<{ name: string }> }) {
  const { queryClient, trpc } = await manager();
  await queryClient.prefetchQuery(trpc.clients.list.queryOptions());
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <ClientPanel name={decodeURIComponent((await params).name)} />
    </HydrationBoundary>
  );
}
