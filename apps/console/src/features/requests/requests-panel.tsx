"use client";
import { STATUS_FILTER, shellWord } from "@redoubt/shared";
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import Link from "next/link";
import { useQueryStates } from "nuqs";
import { AsOf } from "@/live/as-of";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { plural } from "@/text/format";
import { Button } from "@/ui/button";
import { PeriodChip } from "@/ui/chart/zoom";
import { classes } from "@/ui/classes";
import { TextField } from "@/ui/field";
import { Form } from "@/ui/forms/form";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";
import { Empty, PageHeader } from "@/ui/page";
import { TypedFilter } from "@/ui/typed-filter";
import { Unavailable } from "@/ui/unavailable";
import { useFormDraft } from "../shell/use-draft";
import { Conflicts } from "./conflicts";
import { addressOfLog, isMilliseconds, type LogView, logInput, logParsers, logs } from "./log";
import { LogTable } from "./log-table";
import { useFind } from "./use-find";

export function RequestsPanel() {
  const trpc = useTRPC();
  const [view] = useQueryStates(logParsers);
  const { log, client } = view;
  const { data, error, dataUpdatedAt } = useQuery({
    ...trpc.requests.search.queryOptions(logInput(view)),
    refetchInterval: beatMs,
    placeholderData: keepPreviousData,
  });
  return (
    <>
      <PageHeader
        title="Requests"
        sentence={
          <>
            Open a request to see its way through the cluster.{" "}
            <a href="#conflicts" className="underline underline-offset-2 hover:text-ink">
              Conflicts and limits
            </a>{" "}
            are counted below.
          </>
        }
        actions={
          data !== undefined && (
            <span className="text-ink-faint text-xs">
              <AsOf iso={new Date(dataUpdatedAt).toISOString()} />
            </span>
          )
        }
      />
      <div className="mb-3 flex flex-wrap items-start justify-between gap-x-6 gap-y-2">
        <Filters />
        <Find />
      </div>
      <Logs view={view} />
      {data === undefined || data.log !== log ? (
        <Unavailable error={error} what="the requests" />
      ) : (
        <Results key={addressOfLog(view)} page={data} view={view} />
      )}
      {log !== "all" && (
        <div className="mt-6 max-w-xl">
          <CommandLine
            command={`npx redoubt request list ${log}${client === "" ? "" : ` --client ${shellWord(client)}`}`}
          />
        </div>
      )}
      <Conflicts className="mt-8" />
    </>
  );
}

const isFiltered = (view: LogView): boolean => addressOfLog({ ...view, log: "all", internal: false }) !== "/requests";

function Filters() {
  const [view, change] = useQueryStates(logParsers);
  const { client, operation, status, slower, from, to } = view;
  return (
    <div className="grid grid-cols-2 items-start gap-x-3 gap-y-2 max-sm:w-full sm:flex sm:flex-wrap">
      <TypedFilter
        label="Operation"
        className="sm:w-40"
        value={operation}
        onSettle={(text) => change({ operation: text })}
      />
      <TypedFilter
        label="Status"
        className="sm:w-28"
        placeholder="409 or 4xx"
        value={status}
        faultOf={(text) => (STATUS_FILTER.test(text) ? null : "Such as 409 or 4xx.")}
        onSettle={(text) => change({ status: text })}
      />
      <TypedFilter label="Client" className="sm:w-40" value={client} onSettle={(text) => change({ client: text })} />
      <TypedFilter
        label="Min. duration (ms)"
        className="sm:w-32"
        value={slower === 0 ? "" : String(slower)}
        faultOf={(text) => (isMilliseconds(text) && !text.startsWith("0") ? null : "A number from 1.")}
        onSettle={(text) => change({ slower: Number(text) })}
      />
      <div className="col-span-2 flex items-center gap-2 empty:hidden sm:mt-[21px]">
        {(from > 0 || to > 0) && (
          <PeriodChip fromMs={from} toMs={to} clearTitle="Any time" onClear={() => change({ from: 0, to: 0 })} />
        )}
        {isFiltered(view) && (
          <Button
            look="ghost"
            onClick={() => change({ client: "", operation: "", status: "", slower: 0, from: 0, to: 0 })}
          >
            Clear
          </Button>
        )}
      </div>
    </div>
  );
}

const link = "underline underline-offset-2 hover:text-ink";
const unlisted =
  "The regulator keeps only its newest requests, and none that did not reach admission, such as a failed login.";

function Results({ page, view }: { page: Answers["requests"]["search"]; view: LogView }) {
  const { entries, olderThan } = page;
  if (entries.length === 0 && isFiltered(view))
    return <Empty title="No request matches these filters">{unlisted}</Empty>;
  return (
    <>
      <LogTable page={page} label="Requests" className="max-h-[70dvh]" />
      <p className="mt-2 flex flex-wrap gap-x-4 gap-y-1 text-ink-faint text-xs">
        <span className="mr-auto">
          {entries.length > 0 && `${olderThan === null ? "" : "The newest "}${plural(entries.length, "request")}. `}
          {unlisted}
        </span>
        <Link href={addressOfLog({ ...view, internal: !view.internal })} prefetch={false} className={link}>
          {view.internal ? "Hide internal requests" : "Show internal requests"}
        </Link>
        {olderThan !== null && (
          <Link href={addressOfLog({ ...view, to: olderThan })} prefetch={false} className={link}>
            Older requests
          </Link>
        )}
      </p>
    </>
  );
}

function Find() {
  const { fault, find, clear } = useFind();
  const form = useForm({ typed: "" });
  useFormDraft(form, "request search");
  return (
    <search className="w-full sm:w-64">
      <Form form={form} className="flex items-end gap-2" onSend={({ typed }) => find(typed)}>
        <TextField
          label="Request ID or prefix"
          {...form.field("typed")}
          error={fault ?? undefined}
          onInput={clear}
          className="min-w-0 flex-1"
        />
        <Button type="submit" className={fault === null ? "" : "mb-[21px]"}>
          Find
        </Button>
      </Form>
    </search>
  );
}

function Logs({ view }: { view: LogView }) {
  const current = view.log;
  return (
    <nav aria-label="Logs" className="mb-3 flex gap-5 border-line border-b">
      {logs.map(({ log, title }) => (
        <Link
          key={log}
          href={addressOfLog({ ...view, log })}
          aria-current={log === current ? "page" : undefined}
          className={classes(
            "-mb-px flex h-9 items-center border-b-2 px-0.5",
            log === current ? "border-accent font-medium text-ink" : "border-transparent text-ink-soft hover:text-ink",
          )}
        >
          {title}
        </Link>
      ))}
    </nav>
  );
}
