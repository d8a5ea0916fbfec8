"use client";
/** The traffic at this moment. The charts below have its history. */
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import { formatCount, formatDuration, formatPercent, formatRate } from "@/text/format";
import { classes } from "@/ui/classes";
import { recentOf } from "./recent";
import { trafficInput } from "./traffic-range";
import { rateOf, useTraffic } from "./use-traffic";

export function Headline({ isDown, stale }: { isDown: boolean; stale: boolean }) {
  // The charts' default range, so that both share one query.
  const { data, isError } = useQuery({
    ...useTRPC().cluster.trafficHistory.queryOptions(trafficInput()),
    refetchInterval: beatMs,
  });
  const traffic = useTraffic(stale);
  const { requests, serverErrors, p99Ms } = recentOf(stale || isError ? [] : (data?.steps ?? []));
  const rate = rateOf(traffic, "client", "traffic-regulator");
  // Without a regulator, or without requests, no failure is counted.
  const errors =
    isDown && serverErrors === 0 ? "Outage" : requests > 0 && formatPercent((100 * serverErrors) / requests);
  const figures = [
    { title: "Requests now", value: rate !== null && `${formatRate(rate)}/s` },
    { title: "Errors now", value: errors, isBad: isDown || serverErrors > 0 },
    { title: "p99 now", value: p99Ms !== null && formatDuration(p99Ms) },
    { title: "Pending", value: traffic !== null && formatCount(traffic.logs.L3) },
  ];
  return (
    <dl className="flex justify-between gap-x-3 max-sm:w-full sm:gap-x-6">
      {figures.map(({ title, value, isBad }) => (
        <div key={title} className="sm:min-w-20">
          <dt className="whitespace-nowrap text-ink-faint text-xs">{title}</dt>
          <dd className={classes("whitespace-nowrap font-semibold text-xl tracking-tight", isBad && "text-bad")}>
            {value || "–"}
          </dd>
        </div>
      ))}
    </dl>
  );
}
