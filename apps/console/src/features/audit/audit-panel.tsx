"use client";
import { keepPreviousData, useMutation, useQuery } from "@tanstack/react-query";
import { useQueryStates } from "nuqs";
import { beatMs } from "@/live/freshness";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import { formatCount, plural } from "@/text/format";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { isFiltered } from "@/ui/forms/url-state";
import { CommandLine } from "@/ui/hash";
import { Empty, PageHeader } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { AuditTable } from "./audit-table";
import { ExportMenu } from "./export-menu";
import { FilterBar } from "./filter-bar";
import { filterParsers, listInput, pageSize } from "./filters";

export function AuditPanel() {
  const [filters] = useQueryStates(filterParsers);
  const trpc = useTRPC();
  const { data, error } = useQuery({
    ...trpc.audit.list.queryOptions(listInput(filters)),
    placeholderData: keepPreviousData,
    // The event comes before the action, and no further one reports its outcome.
    refetchInterval: beatMs,
  });
  const verify = useMutation(trpc.audit.verify.mutationOptions());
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
      <FilterBar />
      {data === undefined ? (
        <Unavailable error={error} what="the audit log" />
      ) : data.entries.length === 0 ? (
        <Empty title={isFiltered(filters) ? "Nothing matches these filters" : "No entries yet"} />
      ) : (
        <>
          <AuditTable entries={data.entries} />
          <Pages total={data.total} entries={data.entries} />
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
}

function Pages({ total, entries }: PagesProps) {
  const [filters, setFilters] = useQueryStates(filterParsers);
  const oldest = entries.at(-1)?.number ?? 1;
  return (
    <div className="mt-2 flex flex-wrap items-center justify-between gap-2 text-ink-faint text-xs">
      <p>
        {plural(total, "entry matches", "entries match")}
        {entries.length < total && `, ${formatCount(entries.length)} are shown`}.
      </p>
      <div className="flex gap-2">
        {filters.before !== "" && (
          <Button size="sm" onClick={() => setFilters({ before: null })}>
            Newest
          </Button>
        )}
        {entries.length === pageSize && oldest > 1 && (
          <Button size="sm" onClick={() => setFilters({ before: String(oldest) })}>
            Older
          </Button>
        )}
      </div>
    </div>
  );
}
