"use client";
import { keepPreviousData, useMutation, useQuery } from "@tanstack/react-query";
import { useSearchParams } from "next/navigation";
import { useCallback } from "react";
import { beatMs } from "@/live/freshness";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import { formatCount, plural } from "@/text/format";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { CommandLine } from "@/ui/hash";
import { Empty, PageHeader } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { AuditTable } from "./audit-table";
import { ExportMenu } from "./export-menu";
import { FilterBar } from "./filter-bar";
import { type AuditFilters, listInput, noFilters, readFilters, writeFilters } from "./filters";

export function AuditPanel() {
  const filters = readFilters(new URLSearchParams(useSearchParams().toString()));
  const trpc = useTRPC();
  const { data, error } = useQuery({
    ...trpc.audit.list.queryOptions(listInput(filters)),
    placeholderData: keepPreviousData,
    // The event comes before the action, and no further one reports its outcome.
    refetchInterval: beatMs,
  });
  const verify = useMutation(trpc.audit.verify.mutationOptions());
  // Next tracks the URL without reloading the page; the list fetches its own data.
  const change = useCallback((next: AuditFilters) => {
    window.history.replaceState(null, "", `/audit${writeFilters(next)}`);
  }, []);
  return (
    <>
      <PageHeader
        title="Audit"
        sentence="Every administrative change, recorded before it takes effect, with its outcome. Entries form a signed hash chain and cannot be edited."
        actions={
          <>
            <ExportMenu filters={filters} />
            <Button disabled={verify.isPending} onClick={() => verify.mutate(undefined)}>
              {verify.isPending ? "Verifying…" : "Verify"}
            </Button>
          </>
        }
      />
      {verify.isError && <Banner tone="bad" title={problemOf(verify.error).sentence} urgent className="mb-4" />}
      {verify.data !== undefined && (
        <Banner
          tone={verify.data.intact ? "good" : "bad"}
          title={verify.data.sentence}
          urgent={!verify.data.intact}
          className="mb-4"
        />
      )}
      <FilterBar filters={filters} onChange={change} />
      {data === undefined ? (
        <Unavailable error={error} what="the audit log" />
      ) : data.entries.length === 0 ? (
        <Empty title={writeFilters(filters) === "" ? "No entries yet" : "Nothing matches these filters"} />
      ) : (
        <>
          <AuditTable entries={data.entries} />
          <Pages total={data.total} entries={data.entries} filters={filters} onChange={change} />
        </>
      )}
      <div className="mt-6 max-w-md">
        <CommandLine command="npx redoubt audit verify" />
      </div>
    </>
  );
}

interface PagesProps {
  total: number;
  entries: readonly { number: number }[];
  filters: AuditFilters;
  onChange: (filters: AuditFilters) => void;
}

function Pages({ total, entries, filters, onChange }: PagesProps) {
  const { limit } = listInput(noFilters);
  const oldest = entries.at(-1)?.number ?? 1;
  return (
    <div className="mt-2 flex flex-wrap items-center justify-between gap-2 text-ink-faint text-xs">
      <p>
        {plural(total, "entry matches", "entries match")}
        {entries.length < total && `, ${formatCount(entries.length)} are shown`}.
      </p>
      <div className="flex gap-2">
        {filters.before !== "" && (
          <Button size="sm" onClick={() => onChange({ ...filters, before: "" })}>
            Newest
          </Button>
        )}
        {entries.length === limit && oldest > 1 && (
          <Button size="sm" onClick={() => onChange({ ...filters, before: String(oldest) })}>
            Older
          </Button>
        )}
      </div>
    </div>
  );
}
