import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { SignaturesPanel } from "@/features/signatures/signatures-panel";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Signatures" };

export default async function SignaturesPage() {
  const { queryClient, trpc } = await manager();
  await queryClient.prefetchQuery(trpc.signatures.overview.queryOptions());
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <SignaturesPanel />
    </HydrationBoundary>
  );
}
