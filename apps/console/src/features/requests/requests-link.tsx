"use client";
/** A link to a list of requests, unless that list is empty. A figure also counts requests that the regulator does not keep. */
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { createLoader } from "nuqs/server";
import type { ReactNode } from "react";
import { useTRPC } from "@/live/trpc";
import { AccentLink } from "@/ui/link";
import { addressOfLog, type LogView, logInput, logParsers } from "./log";

/** A chart's period moves every second, and the list is checked only this often. */
const CHECK_MS = 5_000;
const unfiltered = createLoader(logParsers)("");
const roundedUp = (ms: number): number => Math.ceil(ms / CHECK_MS) * CHECK_MS;

export function RequestsLink({ view, children }: { view: Partial<LogView>; children: ReactNode }) {
  const { from, to, ...filters } = { ...unfiltered, ...view };
  const isMoving = to > Date.now() - CHECK_MS;
  const input = logInput({ ...filters, from: isMoving ? roundedUp(from) : from, to: isMoving ? 0 : to });
  const { data } = useQuery({
    ...useTRPC().requests.search.queryOptions({ ...input, limit: 1 }),
    refetchInterval: CHECK_MS,
    placeholderData: keepPreviousData,
    gcTime: 0,
  });
  if (data?.entries.length === 0) return <span className="text-ink-faint">Not in the request logs</span>;
  return (
    <AccentLink href={addressOfLog(view)} prefetch={false}>
      {children}
    </AccentLink>
  );
}
