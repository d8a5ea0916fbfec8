"use client";
/** The health history of nodes and servers, with the events of the same period. */
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { useQueryStates } from "nuqs";
import { useCallback } from "react";
import { useTRPC } from "@/live/trpc";
import type { HealthHistory } from "@/live/types";
import { Legend } from "@/ui/chart/chart";
import { ZoomBar } from "@/ui/chart/zoom";
import { SelectField } from "@/ui/field";
import { Empty, Section } from "@/ui/page";
import { RangePicker } from "@/ui/range-picker";
import { ranges } from "@/ui/ranges";
import { Unavailable } from "@/ui/unavailable";
import { HealthFigure } from "./health-figure";
import { Marks } from "./marks";
import { figures, healthChoice, type Subject, subjects } from "./words";

const minuteMs = 60_000;

export interface HealthProps {
  className?: string;
  /** Shows only this node or server. */
  only?: { name: string; component: Subject };
}

export function Health({ className, only }: HealthProps) {
  const [{ of, range }] = useQueryStates(healthChoice);
  const choice = { range, component: only?.component ?? of };
  const name = only?.name;
  const select = useCallback(
    (history: HealthHistory) => (name === undefined ? history : narrow(history, name)),
    [name],
  );
  const trpc = useTRPC();
  const { data, error } = useQuery({
    ...trpc.health.history.queryOptions(choice),
    select,
    refetchInterval: minuteMs,
    placeholderData: keepPreviousData,
  });
  const spoken = ranges.find(({ value }) => value === choice.range)?.spoken ?? "";
  const shown = figures.filter(({ name }) => data?.series.some((each) => each[name].some((value) => value !== null)));
  return (
    <Section id="health" title="Health over time" className={className ?? ""}>
      <Chooser isFixed={only !== undefined} />
      {data === undefined ? (
        <Unavailable error={error} what="the health over time" />
      ) : (
        <>
          {shown.length === 0 ? (
            <Empty title={`No data for ${spoken}`}>The first data point appears after a minute or two.</Empty>
          ) : (
            <>
              <Lines names={data.series.map(({ subject }) => subject)} />
              <div className="grid gap-x-8 gap-y-4 lg:grid-cols-2">
                {shown.map((figure) => (
                  <HealthFigure
                    key={figure.name}
                    figure={figure}
                    history={data}
                    ofNodes={choice.component === "node-agent"}
                  />
                ))}
              </div>
            </>
          )}
          {(only === undefined || data.marks.length > 0) && (
            <>
              <h3 className="mt-4 mb-1.5 font-medium">Incidents and changes</h3>
              <Marks marks={data.marks} spoken={spoken} />
            </>
          )}
        </>
      )}
    </Section>
  );
}

const narrow = (history: HealthHistory, name: string): HealthHistory => ({
  ...history,
  series: history.series.filter(({ subject }) => subject === name),
  marks: history.marks.filter(({ text }) => text.split(/[^\w-]+/).includes(name)),
});

function Chooser({ isFixed }: { isFixed: boolean }) {
  const [choice, change] = useQueryStates(healthChoice);
  return (
    <div className="mb-3 flex flex-wrap items-end gap-x-4 gap-y-2">
      {!isFixed && (
        <SelectField
          label="Show"
          className="w-56"
          options={subjects}
          value={choice.of}
          onChange={({ target }) => change({ of: target.value as Subject })}
        />
      )}
      <RangePicker ranges={ranges} value={choice.range} onChange={(range) => change({ range })} />
      <ZoomBar />
    </div>
  );
}

/** The legend, shared by all charts. */
function Lines({ names }: { names: readonly string[] }) {
  return (
    <ul aria-label="Lines" className="mb-3 flex flex-wrap gap-x-4 gap-y-1 text-ink-soft text-xs">
      <Legend lines={names.map((name) => ({ name }))} />
      <li className="flex items-center gap-1.5 whitespace-nowrap">
        <span aria-hidden className="h-3 w-4 border border-line bg-sunken" />
        no data
      </li>
    </ul>
  );
}
