"use client";
/** Throughput, errors, latency and attacks over a chosen range. */
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { useQueryStates } from "nuqs";
import { memo } from "react";
import { beatMs } from "@/live/freshness";
import { useLive } from "@/live/live-provider";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import type { TrafficHistory } from "@/live/types";
import { formatCount, formatDuration, formatPercent, formatRate, plural } from "@/text/format";
import { Banner } from "@/ui/banner";
import { Chart, Legend } from "@/ui/chart/chart";
import type { ChartMark } from "@/ui/chart/lines";
import { useZoom, ZoomBar } from "@/ui/chart/zoom";
import { Section } from "@/ui/page";
import { RangePicker } from "@/ui/range-picker";
import { Time } from "@/ui/time";
import type { LogView } from "../requests/log";
import { RequestsLink } from "../requests/requests-link";
import { trafficInput, trafficRanges, trafficView } from "./traffic-range";

type Summary = TrafficHistory["total"];

interface Figure {
  title: string;
  format: (value: number) => string;
  /** Shown after the values in the chart, unless `format` includes it. */
  unit?: string;
  scale?: "whole";
  /** The first line is also the large number. */
  lines: readonly (readonly [name: string, colour: string, read: (summary: Summary) => number | null])[];
  note: (summary: Summary) => string;
  /** The link to the requests behind the figure, if there are any. */
  requests: (summary: Summary) => [title: string, view: Partial<LogView>] | null;
}

/** Without requests there is no error rate. */
const shareOf = (count: number, { requests }: Summary): number | null =>
  requests === 0 ? null : (100 * count) / requests;

export const trafficFigures = {
  requests: {
    title: "Requests per second",
    format: formatRate,
    unit: "/s",
    lines: [["all requests", "accent", (each) => each.requestsPerSecond]],
    note: ({ requests }) => plural(requests, "request"),
    requests: ({ requests }) => (requests === 0 ? null : ["All requests", {}]),
  },
  errors: {
    title: "Error rate",
    format: formatPercent,
    lines: [
      ["5xx", "bad-mark", (each) => shareOf(each.serverErrors, each)],
      ["4xx", "idle-mark", (each) => shareOf(each.clientErrors, each)],
    ],
    note: (each) => `${plural(each.serverErrors, "server error")}, ${plural(each.clientErrors, "client error")}`,
    // A request that got a 5xx because it timed out is in the logs with its later outcome.
    requests: ({ serverErrors, clientErrors }) =>
      serverErrors > 0
        ? ["Requests of this time", {}]
        : clientErrors > 0
          ? ["Refused requests", { status: "4xx" }]
          : null,
  },
  latency: {
    title: "Reply latency, p99",
    format: formatDuration,
    scale: "whole",
    lines: [
      ["p99", "accent", (each) => each.p99Ms],
      ["p50", "idle-mark", (each) => each.p50Ms],
    ],
    note: ({ p50Ms }) => (p50Ms === null ? "no replies" : `p50 ${formatDuration(p50Ms)}`),
    // The percentile is accurate to 10 %.
    requests: ({ p99Ms }) => (p99Ms === null ? null : ["Slowest requests", { slower: Math.floor(p99Ms * 0.8) }]),
  },
  unsafe: {
    title: "Unsafe inputs",
    format: formatCount,
    scale: "whole",
    lines: [
      ["quarantined", "bad-mark", (each) => each.attacks],
      ["blocked", "idle-mark", (each) => each.blocked],
    ],
    note: ({ blocked }) => plural(blocked, "blocked request"),
    requests: ({ attacks, blocked }) => (attacks + blocked === 0 ? null : ["Stopped requests", { log: "L1" }]),
  },
} as const satisfies Record<string, Figure>;

export function Traffic({ stale }: { stale: boolean }) {
  const [view, setView] = useQueryStates(trafficView);
  const zoom = useZoom();
  const trpc = useTRPC();
  const { data, error } = useQuery({
    ...trpc.cluster.trafficHistory.queryOptions(trafficInput(view)),
    refetchInterval: ({ state }) => (zoom === null && (state.data?.step ?? 0) <= 10 ? beatMs : 10 * beatMs),
    placeholderData: keepPreviousData,
  });
  const { traffic } = useLive();
  return (
    <Section
      id="traffic"
      title="Traffic"
      aside={traffic && !stale && `${formatRate(traffic.requestsPerSecond)} replies/s now`}
    >
      <div className="mb-3 flex flex-wrap items-center gap-x-4 gap-y-1 text-ink-faint text-xs">
        <RangePicker
          ranges={trafficRanges}
          value={view.range}
          onChange={(range) => setView({ range, from: null, to: null })}
        />
        {zoom === null && data && (
          <span>
            Figures since <Time iso={new Date(data.from * 1_000).toISOString()} />
          </span>
        )}
        <ZoomBar />
      </div>
      {error && !stale && <Banner tone="warn" title={problemOf(error).sentence} className="mb-3" />}
      <dl className="grid grid-cols-1 gap-x-6 gap-y-4 sm:grid-cols-2 xl:grid-cols-4">
        {Object.values(trafficFigures).map((figure) => (
          <TrafficFigure key={figure.title} figure={figure} history={data} />
        ))}
      </dl>
    </Section>
  );
}

interface TrafficFigureProps {
  figure: Figure;
  history: TrafficHistory | undefined;
  marks?: readonly ChartMark[];
}

/** Memoised: the section renders every second, but this only when there is new data. */
export const TrafficFigure = memo(function TrafficFigure(props: TrafficFigureProps) {
  const { title, format, unit = "", scale, note } = props.figure;
  const { from = 0, step = 1, steps = [], total } = props.history ?? {};
  const value = total && props.figure.lines[0]?.[2](total);
  const lines = props.figure.lines.map(([name, colour, read]) => ({
    name,
    colour,
    values: steps.map((each) => each && read(each)),
  }));
  const [linkTitle, view] = (total && props.figure.requests(total)) ?? [];
  const period = { from: from * 1_000, to: (from + steps.length * step) * 1_000 };
  return (
    <div className="flex min-w-0 flex-col">
      <dt className="text-ink-faint text-xs">{title}</dt>
      <dd className="font-medium text-base">{value == null ? "–" : format(value)}</dd>
      <dd className="flex-1 text-ink-faint text-xs">{total ? note(total) : "no data"}</dd>
      {total && (
        <dd className="mt-1">
          <Chart
            title={title}
            from={from}
            step={step}
            lines={lines}
            scale={scale}
            marks={props.marks}
            count={steps.length}
            format={(each) => format(each) + unit}
          />
          <div className="flex flex-wrap justify-between gap-x-3 text-2xs">
            <ul className="flex flex-wrap gap-x-3 text-ink-faint">
              <Legend lines={lines} />
            </ul>
            {view && <RequestsLink view={{ ...view, ...period }}>{linkTitle}</RequestsLink>}
          </div>
        </dd>
      )}
    </div>
  );
});
