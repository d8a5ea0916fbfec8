/** A page's address has only IDs, so that no e-mail address gets into the browser's history or a proxy's log. */
import type { QueryClient } from "@tanstack/react-query";
import type { useTRPCClient } from "@/live/trpc";

type Client = ReturnType<typeof useTRPCClient>;

export const endUserHref = (...principals: string[]): string =>
  `/end-users?${new URLSearchParams(principals.map((principal) => ["id", principal]))}`;

/** Every lookup is audited, so it is not repeated in the background. */
export const endUserQuery = (client: Client, principal: string) =>
  ({
    queryKey: ["end user", principal],
    queryFn: () => client.endUsers.find.mutate({ key: principal }),
    staleTime: "static",
    retry: false,
  }) as const;

/** The address of the page with the matches; null if there is none. */
export async function findEndUsers(key: string, client: Client, queryClient: QueryClient): Promise<string | null> {
  const users = await client.endUsers.find.mutate({ key });
  for (const user of users) queryClient.setQueryData(endUserQuery(client, user.principal).queryKey, [user]);
  return users.length === 0 ? null : endUserHref(...users.map(({ principal }) => principal));
}
