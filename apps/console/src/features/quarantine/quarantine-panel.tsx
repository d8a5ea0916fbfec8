"use client";
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { useRouter, useSearchParams } from "next/navigation";
import { useCallback, useState } from "react";
import { AsOf } from "@/live/as-of";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import { formatCount, plural } from "@/text/format";
import { inert } from "@/text/inert";
import { CommandLine } from "@/ui/hash";
import { Empty, PageHeader } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { useReason } from "../shell/reason-field";
import { type Decided, DecisionDialog } from "./decision-dialog";
import { FilterBar } from "./filter-bar";
import { type Filters, listInput, noFilters, readFilters, writeFilters } from "./filters";
import { RecentJobs } from "./jobs";
import { type BulkDecision, QuarantineTable } from "./quarantine-table";
import { TwoPersonRule } from "./two-person-rule";

export function QuarantinePanel() {
  const filters = readFilters(new URLSearchParams(useSearchParams().toString()));
  const trpc = useTRPC();
  const { data, error } = useQuery({
    ...trpc.quarantine.groups.queryOptions(listInput(filters)),
    refetchInterval: beatMs,
    placeholderData: keepPreviousData,
  });
  // The dialog must outlive the table, whose last row can be gone before the decision's reply arrives.
  const [deciding, setDeciding] = useState<BulkDecision | null>(null);
  // Next tracks the URL without reloading the page; the list fetches its own data.
  const change = useCallback((next: Filters) => {
    window.history.replaceState(null, "", `/quarantine${writeFilters(next)}`);
  }, []);
  return (
    <>
      <PageHeader
        title="Quarantine"
        sentence="Requests that failed a check, or matched a signature or a rule."
        actions={<span className="text-ink-faint text-xs">{data !== undefined && <AsOf iso={data.asOf} />}</span>}
      />
      <FilterBar filters={filters} onChange={change} />
      {filters.check !== "" && <p className="mt-2 text-ink-soft">Only requests stopped by {inert(filters.check)}.</p>}
      {data === undefined ? (
        <Unavailable error={error} what="the quarantine" />
      ) : (
        <>
          {data.groups.length === 0 ? (
            <Nothing
              filtered={writeFilters({ ...filters, by: noFilters.by }) !== ""}
              decided={data.counts.confirmed + data.counts.rejected + data.counts.released}
            />
          ) : (
            <QuarantineTable key={filters.by} filters={filters} groups={data.groups} onDecide={setDeciding} />
          )}
          <p className="mt-2 text-ink-faint text-xs" hidden={data.total === 0}>
            {plural(data.total, "request matches", "requests match")}
            {data.hasMore
              ? `; the newest ${formatCount(data.groups.length)} groups are shown`
              : `, in ${plural(data.groups.length, "group")}`}
            .
          </p>
        </>
      )}
      <BulkDialog deciding={deciding} onClose={() => setDeciding(null)} />
      <div className="mt-8 grid items-start gap-8 lg:grid-cols-2">
        <RecentJobs />
        <TwoPersonRule />
      </div>
      <div className="mt-6 max-w-md">
        <CommandLine command="npx redoubt quarantine groups --by cause" />
      </div>
    </>
  );
}

function BulkDialog({ deciding, onClose }: { deciding: BulkDecision | null; onClose: () => void }) {
  const reason = useReason("bulk reason");
  const router = useRouter();
  if (deciding === null) return null;
  const close = (done?: Decided) => {
    onClose();
    if (done) deciding.onDone();
    if (done?.state === "waiting-second") router.push("/approvals");
    if (done?.jobId && done.runs.length > 0) router.push(`/quarantine/jobs/${done.jobId}`);
  };
  return <DecisionDialog deciding={deciding} reason={reason} onClose={close} />;
}

function Nothing({ filtered, decided }: { filtered: boolean; decided: number }) {
  if (filtered)
    return <Empty title="Nothing matches these filters">New requests that match appear here automatically.</Empty>;
  return (
    <Empty title="Nothing to review">
      A request that fails its acceptance test appears here within two seconds.
      {decided > 0 && ` ${formatCount(decided)} were decided before; choose the state “All” to see them.`}
    </Empty>
  );
}
