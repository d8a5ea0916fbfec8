"use client";
/** The period that a page's charts are zoomed to. It is kept in the URL, so Back undoes a zoom. */
import { X } from "lucide-react";
import { useQueryStates } from "nuqs";
import { createSerializer } from "nuqs/server";
import { useCallback, useMemo } from "react";
import { AccentLink } from "../link";
import { Time } from "../time";
import type { Period } from "./lines";
import { periodOf, urlPeriod } from "./period";

export function useZoom(): Period | null {
  const [moments] = useQueryStates(urlPeriod);
  return useMemo(() => periodOf(moments), [moments]);
}

export function useSetZoom(): (period: Period | null) => void {
  const [, setMoments] = useQueryStates(urlPeriod, { history: "push" });
  return useCallback(
    (period) => void setMoments(period && { from: period.from * 1_000, to: period.to * 1_000 }),
    [setMoments],
  );
}

interface PeriodChipProps {
  /** Milliseconds since 1970; 0 for an open end. */
  fromMs: number;
  toMs: number;
  clearTitle: string;
  onClear: () => void;
}

export function PeriodChip({ fromMs, toMs, clearTitle, onClear }: PeriodChipProps) {
  const time = (atMs: number) => <Time iso={new Date(atMs).toISOString()} />;
  return (
    <span className="inline-flex h-8 items-center gap-1 rounded-md bg-accent-soft pl-2.5 font-medium text-ink text-xs">
      {fromMs > 0 ? time(fromMs) : "Up"} to {toMs > 0 ? time(toMs) : "now"}
      <button type="button" aria-label={clearTitle} title={clearTitle} onClick={onClear} className="p-2">
        <X aria-hidden className="size-3.5" />
      </button>
    </span>
  );
}

export function ZoomBar() {
  const [zoom, setZoom] = [useZoom(), useSetZoom()];
  if (zoom === null)
    return (
      <span className="self-center text-ink-faint text-xs pointer-coarse:hidden">Drag across a chart to zoom.</span>
    );
  const [fromMs, toMs] = [zoom.from * 1_000, zoom.to * 1_000];
  const requests = createSerializer(urlPeriod)("/requests", { from: fromMs, to: toMs });
  return (
    <span className="flex flex-wrap items-center gap-x-3 text-xs">
      <PeriodChip fromMs={fromMs} toMs={toMs} clearTitle="Reset zoom" onClear={() => setZoom(null)} />
      <AccentLink href={requests} prefetch={false}>
        View the requests of this time
      </AccentLink>
    </span>
  );
}
