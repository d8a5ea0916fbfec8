"use client";
import { useLive } from "@/live/live-provider";
import { SessionEnded } from "@/live/session-ended";
import { formatDuration, formatTime } from "@/text/format";
import { Banner } from "@/ui/banner";
import { useNow } from "@/ui/clock";

/** Token renewal drops the socket briefly every five minutes, which should not show the banner. */
const shownAfterMs = 1500;

export function ConnectionBanner() {
  const { status, disconnectedSinceMs } = useLive();
  const nowMs = useNow();
  if (disconnectedSinceMs === null || nowMs === null) return null;
  const goneMs = nowMs - disconnectedSinceMs;
  if (goneMs < shownAfterMs) return null;
  const since = formatTime(new Date(disconnectedSinceMs).toISOString(), nowMs, undefined);
  if (status === "logged-out")
    return (
      <SessionEnded
        className="mx-4 mt-4 sm:mx-6"
        title={`Your session has expired. This page shows data from ${since}`}
      />
    );
  return (
    <Banner tone="warn" urgent className="mx-4 mt-4 sm:mx-6" title={`Disconnected since ${since}`}>
      This data is at least {formatDuration(goneMs)} old. Missed events appear after reconnecting.
    </Banner>
  );
}
