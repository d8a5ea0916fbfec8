"use client";
/** The end of a server's or node agent's log, newest line first. */
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { parseAsStringLiteral, useQueryStates } from "nuqs";
import { useState } from "react";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { classes } from "@/ui/classes";
import { SelectField } from "@/ui/field";
import { urlText } from "@/ui/forms/url-state";
import { Empty, Section } from "@/ui/page";
import { ScrollBox } from "@/ui/scroll-box";
import { Time } from "@/ui/time";
import { TypedFilter } from "@/ui/typed-filter";
import { Unavailable } from "@/ui/unavailable";
import { usePermission } from "../shell/use-permission";

type Line = Answers["servers"]["log"]["lines"][number];

const linesRead = 200;
const levels = [
  { value: "debug", label: "All levels" },
  { value: "warn", label: "Warnings and errors" },
  { value: "error", label: "Errors" },
] as const;
const filterParsers = {
  level: parseAsStringLiteral(levels.map(({ value }) => value)).withDefault("debug"),
  contains: urlText(),
};

export function LogTail({ name, title }: { name: string; title: string }) {
  const mayRead = usePermission("log.read");
  return (
    <Section id="log" title={title} aside={mayRead && `last ${linesRead} lines, newest first`}>
      {mayRead ? <Tail name={name} /> : <Empty title="Logs require the operator or admin role" />}
    </Section>
  );
}

function Tail({ name }: { name: string }) {
  const trpc = useTRPC();
  const [{ level, contains }, setFilters] = useQueryStates(filterParsers);
  const [paused, setPaused] = useState<readonly Line[] | null>(null);
  const { data, error } = useQuery({
    ...trpc.servers.log.queryOptions({ name, level, limit: linesRead }),
    refetchInterval: beatMs,
    placeholderData: keepPreviousData,
  });
  const wanted = contains.toLowerCase();
  const lines = (paused ?? data?.lines)?.filter(({ message, fields }) =>
    `${message} ${fields}`.toLowerCase().includes(wanted),
  );
  return (
    <>
      <div className="mb-2 flex flex-wrap items-end gap-3">
        <SelectField
          label="Level"
          className="w-48"
          options={levels}
          value={level}
          onChange={({ target }) => {
            void setFilters({ level: levels[target.selectedIndex]?.value ?? "debug" });
            setPaused(null);
          }}
        />
        <TypedFilter
          label="Contains"
          className="w-56"
          value={contains}
          onSettle={(text) => setFilters({ contains: text })}
        />
        <Button onClick={() => setPaused(paused === null ? (data?.lines ?? null) : null)}>
          {paused === null ? "Pause" : "Resume"}
        </Button>
      </div>
      {lines === undefined || error ? (
        <Unavailable error={error} what="the log" />
      ) : lines.length === 0 ? (
        <Empty title={wanted === "" && level === "debug" ? "The log is empty" : "No matching log lines"} />
      ) : (
        <Lines lines={lines} />
      )}
    </>
  );
}

function Lines({ lines }: { lines: readonly Line[] }) {
  const numbered = lines.map((line, number) => ({ ...line, number })).reverse();
  return (
    <ScrollBox label="Log lines" className="max-h-80 rounded-md border border-line bg-surface">
      <ol className="px-3 py-2 font-mono text-xs leading-5">
        {numbered.map(({ number, at, level, message, fields }) => (
          <li key={number} className="flex gap-x-3 max-sm:flex-wrap">
            {at !== null && <Time iso={at} className="text-ink-faint" />}
            <span
              className={classes(
                "w-10 shrink-0",
                level === "error" ? "text-bad" : level === "warn" ? "text-warn" : "text-ink-faint",
              )}
            >
              {level}
            </span>
            <span className="min-w-0 whitespace-pre-wrap break-all">
              {inert(message)} <span className="text-ink-faint">{inert(fields)}</span>
            </span>
          </li>
        ))}
      </ol>
    </ScrollBox>
  );
}
