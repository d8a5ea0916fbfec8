/** Resolves a search to a page. Loaded on the first search. */
import type { QueryClient } from "@tanstack/react-query";
import { problemOf } from "@/live/problem";
import type { useTRPC, useTRPCClient } from "@/live/trpc";
import { findEndUsers } from "../end-users/search";
import { chipLabel } from "../overview/topology/chip-label";
import { matchNames, type Named, wantedBy } from "./find";

type Trpc = ReturnType<typeof useTRPC>;
type Found = { address: string } | { sentence: string };

const namesListed = 5;

export async function lookUp(
  typed: string,
  trpc: Trpc,
  client: ReturnType<typeof useTRPCClient>,
  queryClient: QueryClient,
): Promise<Found> {
  const found = await inCluster(typed, trpc, queryClient);
  if ("address" in found || typed.trim() === "") return found;
  const [{ hasUsers }, { permissions }] = await Promise.all([
    queryClient.fetchQuery(trpc.endUsers.searchable.queryOptions()),
    queryClient.fetchQuery(trpc.cluster.whoAmI.queryOptions()),
  ]);
  if (!hasUsers) return found;
  if (!permissions.includes("end-user.find"))
    return { sentence: `${found.sentence} Your role may not look up end users.` };
  const address = await findEndUsers(typed, client, queryClient);
  return address === null ? found : { address };
}

async function inCluster(typed: string, trpc: Trpc, queryClient: QueryClient): Promise<Found> {
  const wanted = wantedBy(typed);
  if (wanted.kind === "request") return { address: `/requests/${wanted.requestId}` };
  if (wanted.kind === "object") return { address: `/state/${encodeURIComponent(wanted.object)}` };
  const matches = matchNames(typed, await allNames(trpc, queryClient));
  const [first, second] = matches;
  if (first && !second) return { address: `/${first.kind}s/${first.name}` };
  if (first) {
    const listed = matches.slice(0, namesListed).map(({ kind, name }) => `${kind} ${name}`);
    return { sentence: `Several names match: ${listed.join(", ")}${matches.length > namesListed ? ", …" : "."}` };
  }
  if (wanted.kind === "unclear") return wanted;
  const options = trpc.requests.find.queryOptions({ idPrefix: wanted.beginning });
  try {
    return {
      address: `/requests/${(await queryClient.fetchQuery({ ...options, staleTime: 0, retry: false })).requestId}`,
    };
  } catch (error) {
    // The digits may still be an end user's name.
    return { sentence: problemOf(error).sentence };
  }
}

async function allNames(trpc: Trpc, queryClient: QueryClient): Promise<Named[]> {
  const [{ nodes }, clients] = await Promise.all([
    queryClient.fetchQuery(trpc.cluster.status.queryOptions()),
    // Servers must be found while the manager's database is down.
    queryClient.fetchQuery({ ...trpc.clients.list.queryOptions(), staleTime: 0, retry: false }).catch(() => []),
  ]);
  return [
    ...nodes.map(({ name }): Named => ({ kind: "node", name })),
    ...nodes.flatMap(({ servers }) =>
      servers.map((server): Named => ({ kind: "server", name: server.name, label: chipLabel(server) })),
    ),
    ...clients.map(({ client }): Named => ({ kind: "client", name: client })),
  ];
}
