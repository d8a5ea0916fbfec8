/** The first paint of both of the inbox's routes. */
import { dehydrate, HydrationBoundary } from "@tanstack/react-query";
import { createLoader } from "nuqs/server";
import { manager } from "@/server/manager";
import { filterParsers, listInput } from "./list/filters";
import { QuarantinePanel } from "./quarantine-panel";
import { byDeadline, requestOf } from "./list/queue";

interface InboxPageProps {
  query: Record<string, string | string[] | undefined>;
  requestId?: string;
}

export async function InboxPage({ query, requestId }: InboxPageProps) {
  const { queryClient, trpc } = await manager();
  const list = trpc.quarantine.groups.queryOptions(listInput(createLoader(filterParsers)(query)));
  await queryClient.prefetchQuery(list);
  const [first] = byDeadline(queryClient.getQueryData(list.queryKey)?.groups ?? []);
  const shown = requestId ?? (first && requestOf(first));
  if (shown !== undefined) await queryClient.prefetchQuery(trpc.quarantine.item.queryOptions({ requestId: shown }));
  return (
    <HydrationBoundary state={dehydrate(queryClient)}>
      <QuarantinePanel />
    </HydrationBoundary>
  );
}
