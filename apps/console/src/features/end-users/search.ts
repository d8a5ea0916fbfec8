/** A page's address has only IDs, so that no e-mail address gets into the browser's history or a proxy's log. */
import type { QueryClient } from "@tanstack/react-query";
import { createSerializer, parseAsNativeArrayOf, parseAsString } from "nuqs/server";
import type { useTRPCClient } from "@/live/trpc";

type Client = ReturnType<typeof useTRPCClient>;

export const shownUsers = { id: parseAsNativeArrayOf(parseAsString) };

export const endUserHref = (...id: string[]): string => createSerializer(shownUsers)("/end-users", { id });

/** Every lookup is audited, so it is not repeated in the background. */
export const endUserQuery = (client: Client, principal: string) =>
  ({
    queryKey: ["end user", principal],
    queryFn: () => client.endUsers.find.mutate({ key: principal }),
    staleTime: "static",
    retry: false,
  }) as const;

/** The IDs of the matches. */
export async function lookUpEndUsers(key: string, client: Client, queryClient: QueryClient): Promise<string[]> {
  const users = await client.endUsers.find.mutate({ key });
  for (const user of users) queryClient.setQueryData(endUserQuery(client, user.principal).queryKey, [user]);
  return users.map(({ principal }) => principal);
}

/** The address of the page with the matches; null if there is none. */
export async function findEndUsers(key: string, client: Client, queryClient: QueryClient): Promise<string | null> {
  const found = await lookUpEndUsers(key, client, queryClient);
  return found.length === 0 ? null : endUserHref(...found);
}
