"use client";
/** Shown on every page while learning or automatic blocking is paused, so that nobody forgets to resume it. */
import { useQuery } from "@tanstack/react-query";
import { lazy, Suspense } from "react";
import { useTRPC } from "@/live/trpc";

/** Rarely shown, so it stays out of the first page's script. */
const PauseNotices = lazy(() => import("./pause-notices"));

/** No event reports a change of the switches. */
const pollMs = 10_000;

export function PauseBanner() {
  const { data } = useQuery({ ...useTRPC().cluster.status.queryOptions(), refetchInterval: pollMs });
  if (!data?.paused?.length) return null;
  return (
    <Suspense>
      <PauseNotices paused={data.paused} />
    </Suspense>
  );
}
