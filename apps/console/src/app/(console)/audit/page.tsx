import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import type { Metadata } from "next";
import { createLoader } from "nuqs/server";
import { AuditPanel } from "@/features/audit/audit-panel";
import { filterParsers, listInput } from "@/features/audit/filters";
import { manager } from "@/server/manager";

export const metadata: Metadata = { title: "Audit" };

export default async function AuditPage({ searchParams }: PageProps<"/audit">) {
  const { queryClient, trpc } = await manager();
  const filters = createLoader(filterParsers)(await searchParams);
  await queryClient.prefetchQuery(trpc.audit.list.queryOptions(listInput(filters)));
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <AuditPanel />
    </HydrationBoundary>
  );
}
