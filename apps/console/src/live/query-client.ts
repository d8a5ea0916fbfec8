/** Settings of the query cache, the same for the server's first paint and for the browser. */
import { MutationCache, QueryClient } from "@tanstack/react-query";
import { errorsOfChanges } from "./problem.ts";

/** Feed events invalidate the cache, so entries can stay fresh for a long time. */
const freshForMs = 30_000;

export function makeQueryClient(): QueryClient {
  return new QueryClient({
    mutationCache: new MutationCache({ onError: (error) => void errorsOfChanges.add(error) }),
    defaultOptions: { queries: { staleTime: freshForMs, retry: 1, refetchOnWindowFocus: true } },
  });
}
