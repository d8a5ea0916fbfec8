"use client";
/** One subscription layer for the whole console: the query cache, the tRPC client and the feed, joined. */
import type { AdministrationRouter } from "@redoubt/cluster/api";
import { QueryClientProvider } from "@tanstack/react-query";
import { createTRPCClient, httpBatchLink, httpLink, splitLink } from "@trpc/client";
import { createContext, type ReactNode, useContext, useEffect, useState, useSyncExternalStore } from "react";
import { LiveConnection, type LiveStart, type LiveState } from "./connection";
import { batchedInvalidation, touchedBy, touchedByTraffic } from "./invalidation";
import { ignoreSecondClicks, keyedFetch } from "./one-effect";
import { makeQueryClient } from "./query-client";
import { TRPCProvider } from "./trpc";
import { wireFormat } from "./wire-format";

const Live = createContext<LiveConnection | null>(null);

const urlLengthMax = 4000;

export interface LiveProviderProps {
  initial: LiveStart;
  children: ReactNode;
}

export function LiveProvider({ initial, children }: LiveProviderProps) {
  const [{ queryClient, trpcClient, connection }] = useState(() => wire(initial));
  useEffect(() => connection.start(), [connection]);
  useEffect(() => ignoreSecondClicks(window, queryClient.getMutationCache()), [queryClient]);
  return (
    <QueryClientProvider client={queryClient}>
      <TRPCProvider trpcClient={trpcClient} queryClient={queryClient}>
        <Live value={connection}>{children}</Live>
      </TRPCProvider>
    </QueryClientProvider>
  );
}

function wire(initial: LiveProviderProps["initial"]) {
  const queryClient = makeQueryClient();
  const batches = () => httpBatchLink({ url: "/api/trpc", transformer: wireFormat, maxURLLength: urlLengthMax });
  const trpcClient = createTRPCClient<AdministrationRouter>({
    links: [
      splitLink({
        condition: ({ type }) => type === "mutation",
        true: httpLink({ url: "/api/trpc", transformer: wireFormat, fetch: keyedFetch() }),
        // A batch is as slow as its slowest query, and the status matters most when others hang.
        false: splitLink({ condition: ({ path }) => path === "cluster.status", true: batches(), false: batches() }),
      }),
    ],
  });
  const refresh = batchedInvalidation(queryClient);
  const connection = new LiveConnection(initial, {
    onEvents: (events) => refresh(events.flatMap((event) => touchedBy[event.kind])),
    onProgress: () => refresh(touchedByTraffic),
    onResynchronise: () => void queryClient.invalidateQueries(),
  });
  return { queryClient, trpcClient, connection };
}

export function useLive(): LiveState {
  const connection = useContext(Live);
  if (connection === null) throw new Error("useLive is used outside LiveProvider");
  return useSyncExternalStore(connection.subscribe, connection.state, connection.state);
}

/** Unlike {@link useLive}, it does not render its caller again for every event. */
export function useIsLoggedOut(): boolean {
  const connection = useContext(Live);
  if (connection === null) throw new Error("useIsLoggedOut is used outside LiveProvider");
  const isLoggedOut = () => connection.state().status === "logged-out";
  return useSyncExternalStore(connection.subscribe, isLoggedOut, isLoggedOut);
}
