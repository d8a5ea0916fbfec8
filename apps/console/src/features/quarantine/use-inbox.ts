"use client";
/** The inbox's list, and the request that is open beside it. */
import { REVIEW_REQUESTS_MAX } from "@redoubt/shared";
import { keepPreviousData, useQuery, useQueryClient } from "@tanstack/react-query";
import { usePathname } from "next/navigation";
import { useQueryStates } from "nuqs";
import { useEffect, useMemo, useReducer, useRef, useState, useSyncExternalStore } from "react";
import { beatMs } from "@/live/freshness";
import { useTRPC, useTRPCClient } from "@/live/trpc";
import type { Decided } from "./decision-dialog";
import { type Filters, filterParsers, listInput, writeFilters } from "./list/filters";
import { byDeadline, decidableIn, neighbourOf, nextAfter, offsetFor, requestOf } from "./list/queue";
import { type Selection, without } from "./list/selection";

const INBOX_PATH = /^\/quarantine(?:\/([0-9a-f]{64}))?$/;
const SIDE_BY_SIDE = "(width >= 64rem)";
const never = () => () => undefined;

/** The router follows a new address only after a moment, in which the next key would act on the previous request. */
function useAddressedRequest(query: string) {
  const routed = usePathname();
  const [, render] = useReducer((count: number) => count + 1, 0);
  const current = () => (INBOX_PATH.test(location.pathname) ? location.pathname : routed);
  const pathname = useSyncExternalStore(never, current, () => routed);
  const go = (requestId: string | null, how: "pushState" | "replaceState") => {
    window.history[how](null, "", `/quarantine${requestId === null ? "" : `/${requestId}`}${query}`);
    render();
  };
  return { addressed: INBOX_PATH.exec(pathname)?.[1] ?? null, go };
}

function useQueue(filters: Filters, query: string) {
  const [scrolled, setScrolled] = useState({ query, firstVisible: 0 });
  const firstVisible = scrolled.query === query ? scrolled.firstVisible : 0;
  const { data, error, isPlaceholderData } = useQuery({
    ...useTRPC().quarantine.groups.queryOptions(listInput(filters, offsetFor(firstVisible))),
    refetchInterval: beatMs,
    placeholderData: keepPreviousData,
    // A list that is shown again must not begin with requests that have been decided since.
    gcTime: 0,
  });
  const rows = useMemo(() => (data?.offset === undefined ? byDeadline(data?.groups ?? []) : data.groups), [data]);
  return {
    data,
    error,
    rows,
    isCurrent: data !== undefined && !isPlaceholderData,
    offset: data?.offset ?? 0,
    /** Of the whole list, including the rows that are not loaded. */
    rowCount: data?.offset === undefined ? rows.length : data.total,
    firstVisible,
    scrollTo: (row: number) => setScrolled({ query, firstVisible: row }),
  };
}

const nothing: Selection = new Map();

/** It ends with the filters. A ticked row may be far out of view when somebody else decides it, or when it expires. */
function useSelection(query: string) {
  const [ticked, setTicked] = useState({ query, selection: nothing });
  if (ticked.query !== query) setTicked({ query, selection: nothing });
  const [trpc, client] = [useTRPC(), useTRPCClient()];
  const requestIds = [...ticked.selection.keys()].slice(0, REVIEW_REQUESTS_MAX);
  const { data: decided = [] } = useQuery({
    queryKey: [[...trpc.quarantine.pathKey()[0], "decidedAmong"], requestIds],
    queryFn: () => client.quarantine.decidedAmong.mutate({ requestIds }),
    enabled: requestIds.length > 0,
    placeholderData: requestIds.length > 0 ? keepPreviousData : [],
    gcTime: 0,
  });
  return {
    selected: without(ticked.selection, decided),
    select: (selection: Selection) => setTicked({ query, selection }),
  };
}

export type Inbox = ReturnType<typeof useInbox>;

export function useInbox() {
  const [filters, setFilters] = useQueryStates(filterParsers);
  const query = writeFilters(filters);
  const { addressed, go } = useAddressedRequest(query);
  const queue = useQueue(filters, query);
  const selection = useSelection(query);
  const { rows } = queue;

  // Without a request in the address, the first one is opened. It stays open whatever then happens to the list.
  const [opened, setOpened] = useState<{ query: string; requestId: string } | null>(null);
  const first = queue.isCurrent ? rows[0] : undefined;
  if (opened !== null && (addressed !== null || opened.query !== query)) setOpened(null);
  if (opened === null && addressed === null && first) setOpened({ query, requestId: requestOf(first) });
  const shownId = addressed ?? opened?.requestId ?? null;

  const [previous, next] = [neighbourOf(rows, shownId, -1), neighbourOf(rows, shownId, 1)];
  const [queryClient, trpc] = [useQueryClient(), useTRPC()];
  useEffect(() => {
    if (next !== undefined) void queryClient.prefetchQuery(trpc.quarantine.item.queryOptions({ requestId: next }));
  }, [next, queryClient, trpc]);

  const latestRows = useRef(rows);
  useEffect(() => {
    latestRows.current = rows;
  }, [rows]);
  // The list learns of a decision a moment after its reply.
  const [handled] = useState(() => new Set<string>());
  const [lastDecision, setLastDecision] = useState<Decided | null>(null);

  /** Call it when a dialog opens. It returns what to do with the result. */
  function beginDecision(): (done: Decided) => void {
    const before = decidableIn(rows);
    return (done) => {
      setLastDecision(done);
      const ids = done.requests.map(({ requestId }) => requestId);
      const isReopened = done.state === "new";
      for (const requestId of ids) handled[isReopened ? "delete" : "add"](requestId);
      if (shownId === null || isReopened || !ids.includes(shownId)) return;
      // A phone that shows the list stays there.
      if (addressed === null && !matchMedia(SIDE_BY_SIDE).matches) return;
      const left = decidableIn(latestRows.current).filter((requestId) => !handled.has(requestId));
      const following = nextAfter(shownId, before, left);
      // Back leads to the decided request.
      go(shownId, "replaceState");
      if (following !== undefined) go(following, "pushState");
    };
  }

  return {
    ...queue,
    ...selection,
    filters,
    query,
    shownId,
    isAddressed: addressed !== null,
    previous,
    next,
    lastDecision,
    beginDecision,
    open: (requestId: string | null) => go(requestId, "pushState"),
    stepTo: (requestId: string | undefined) => requestId !== undefined && go(requestId, "replaceState"),
    filter(changed: Partial<Filters>) {
      if (addressed !== null) go(null, "replaceState");
      void setFilters(changed);
    },
  };
}
