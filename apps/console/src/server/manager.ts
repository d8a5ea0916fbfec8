/**
 * The typed manager client for a page's first paint, using the current user's token. A failed query is left out of the
 * cache; the browser then repeats it and shows the error, so a page never fails because of a manager failover.
 */
import type { AdministrationRouter } from "@redoubt/cluster/api";
import { createTRPCClient, httpLink } from "@trpc/client";
import { createTRPCOptionsProxy } from "@trpc/tanstack-react-query";
import { headers } from "next/headers";
import { cache } from "react";
import superjson from "superjson";
import { makeQueryClient } from "../live/query-client";
import { managerToken } from "./auth";
import { managerUrl } from "./endpoints";
import { askToLogIn } from "./session";

const answerTimeoutMs = 4000;
/** Reserved port: a call without a manager fails at once. */
const nowhere = "http://127.0.0.1:9";

export const manager = cache(async () => {
  const [token, url] = await Promise.all([headers().then(managerToken), managerUrl()]);
  if (token === null) return askToLogIn();
  const queryClient = makeQueryClient();
  const client = createTRPCClient<AdministrationRouter>({
    links: [
      httpLink({
        url: `${url ?? nowhere}/trpc`,
        transformer: superjson,
        headers: { authorization: `Bearer ${token}` },
        fetch: (input, init) =>
          fetch(input, { ...(init as RequestInit), cache: "no-store", signal: AbortSignal.timeout(answerTimeoutMs) }),
      }),
    ],
  });
  return { queryClient, client, trpc: createTRPCOptionsProxy<AdministrationRouter>({ client, queryClient }) };
});
