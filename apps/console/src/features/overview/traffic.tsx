"use client";
/** Throughput, errors, latency and attacks over a chosen range. Pointing at a chart shows that step in all four figures. */
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { useSearchParams } from "next/navigation";
import { useState } from "react";
import { beatMs } from "@/live/freshness";
import { useLive } from "@/live/live-provider";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import type { TrafficHistory } from "@/live/types";
import { formatCount, formatDuration, formatRate, plural } from "@/text/format";
import { Banner } from "@/ui/banner";
import { Section } from "@/ui/page";
import { RangePicker } from "@/ui/range-picker";
import { Time } from "@/ui/time";
import { TrafficChart } from "./traffic-chart";
import { readRange, trafficRanges } from "./traffic-range";

type Summary = TrafficHistory["total"];

interface Figure {
  title: string;
  format: (value: number) => string;
  /** The first line is also the large number. */
  lines: readonly (readonly [name: string, colour: string, read: (summary: Summary) => number | null])[];
  note: (summary: Summary) => string;
}

const percent = (share: number): string => (share > 0 && share < 0.001 ? "< 0.1 %" : `${formatRate(share * 100)} %`);

const figures: readonly Figure[] = [
  {
    title: "Requests per second",
    format: formatRate,
    lines: [["all requests", "accent", (each) => each.requestsPerSecond]],
    note: ({ requests }) => plural(requests, "request"),
  },
  {
    title: "Error rate",
    format: percent,
    lines: [
      ["5xx", "bad-mark", (each) => each.serverErrors / (each.requests || 1)],
      ["4xx", "idle-mark", (each) => each.clientErrors / (each.requests || 1)],
    ],
    note: (each) => `${plural(each.serverErrors, "server error")}, ${plural(each.clientErrors, "client error")}`,
  },
  {
    title: "Reply latency, p99",
    format: formatDuration,
    lines: [
      ["p99", "accent", (each) => each.p99Ms],
      ["p50", "idle-mark", (each) => each.p50Ms],
    ],
    note: ({ p50Ms }) => (p50Ms === null ? "no replies" : `p50 ${formatDuration(p50Ms)}`),
  },
  {
    title: "Attacks",
    format: formatCount,
    lines: [
      ["quarantined", "bad-mark", (each) => each.attacks],
      ["blocked", "idle-mark", (each) => each.blocked],
    ],
    note: ({ blocked }) => plural(blocked, "blocked request"),
  },
];

export function Traffic({ stale }: { stale: boolean }) {
  const range = readRange(useSearchParams().get("range"));
  const trpc = useTRPC();
  const { data, error } = useQuery({
    ...trpc.cluster.trafficHistory.queryOptions({ range: range.value }),
    refetchInterval: range.value === "15m" ? beatMs : 10 * beatMs,
    placeholderData: keepPreviousData,
  });
  const { traffic } = useLive();
  const [pointed, setPointed] = useState<number | null>(null);
  const shown = pointed === null ? data?.total : data?.steps[pointed];
  return (
    <Section
      id="traffic"
      title="Traffic"
      aside={traffic && !stale && `${formatRate(traffic.requestsPerSecond)} replies/s now`}
    >
      <div className="mb-3 flex flex-wrap items-center gap-x-4 gap-y-1 text-ink-faint text-xs">
        <RangePicker
          ranges={trafficRanges}
          value={range.value}
          onChange={(value) => window.history.replaceState(null, "", `/?range=${value}`)}
        />
        {data && pointed !== null ? (
          <span>
            {formatDuration(data.step * 1_000)} from{" "}
            <Time iso={new Date((data.from + pointed * data.step) * 1_000).toISOString()} />
          </span>
        ) : (
          `Figures cover ${range.spoken}`
        )}
      </div>
      {error && !stale && <Banner tone="warn" title={problemOf(error).sentence} className="mb-3" />}
      <dl className="grid grid-cols-2 gap-x-6 gap-y-4 xl:grid-cols-4">
        {figures.map(({ title, format, lines, note }) => {
          const value = shown && lines[0]?.[2](shown);
          const series = lines.map(([name, colour, read]) => ({
            name,
            colour,
            values: data?.steps.map((step) => step && read(step)) ?? [null, null],
          }));
          return (
            <div key={title} className="flex min-w-0 flex-col">
              <dt className="text-ink-faint text-xs">{title}</dt>
              <dd className="font-semibold text-xl tracking-tight">{value == null ? "–" : format(value)}</dd>
              <dd className="flex-1 text-ink-faint text-xs">{shown ? note(shown) : "no data"}</dd>
              <dd>
                <TrafficChart title={title} lines={series} format={format} pointed={pointed} onPoint={setPointed} />
              </dd>
            </div>
          );
        })}
      </dl>
    </Section>
  );
}
