/** Settings of the query cache, the same for the server's first paint and for the browser. */
import { QueryClient } from "@tanstack/react-query";

/** Feed events invalidate the cache, so entries can stay fresh for a long time. */
const freshForMs = 30_000;

export function makeQueryClient(): QueryClient {
  return new QueryClient({
    defaultOptions: { queries: { staleTime: freshForMs, retry: 1, refetchOnWindowFocus: true } },
  });
}
