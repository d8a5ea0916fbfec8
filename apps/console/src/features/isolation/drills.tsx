"use client";
/** The latest runs of `redoubt test drill`, with the reason for each failure. Renders nothing before the first run. */
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { DrillRun } from "@/live/types";
import { inert } from "@/text/inert";
import { Section } from "@/ui/page";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";

export function Drills({ className }: { className: string }) {
  const trpc = useTRPC();
  const { data } = useQuery({ ...trpc.drills.recent.queryOptions(), refetchInterval: beatMs });
  if (data === undefined || data.length === 0) return null;
  return (
    <Section id="drills" title="Recent drills" className={className}>
      <Table label="Recent drills" stacks>
        <Head titles={["Drills", "Started", "Result", { figures: "Passed" }, "Failures"]} />
        <tbody>
          {data.map((run) => (
            <RunRow key={run.drillId} run={run} />
          ))}
        </tbody>
      </Table>
    </Section>
  );
}

function RunRow({ run: { drill, startedAt, state, results, error } }: { run: DrillRun }) {
  const failed = results.filter(({ verdict }) => verdict === "failed");
  const failures = [...failed.map((each) => `${each.drill}: ${each.reason ?? each.by}`), ...(error ? [error] : [])];
  const leaks = results
    .filter(({ verdict }) => verdict === "leaked")
    .map((each) => `${each.drill}: a secret leaked in ${each.evidence?.leakedReplies} replies`);
  const outcome = failures.length > 0 ? "failed" : leaks.length > 0 ? "leaked" : "passed";
  return (
    <Row className="align-top">
      <RowHeader className="max-w-72 break-words">{drill === "ALL" ? "all" : drill.replaceAll(",", ", ")}</RowHeader>
      <Cell data-label="Started">
        <Time iso={startedAt} />
      </Cell>
      <Cell data-label="Result">
        {state === "running" ? (
          <Status tone="accent">running</Status>
        ) : (
          <Status tone={outcome === "passed" ? "good" : "bad"}>{outcome}</Status>
        )}
      </Cell>
      <Cell data-label="Passed" numeric>
        {results.length - failed.length - leaks.length} of {results.length}
      </Cell>
      <Cell data-label="Failures" className="max-w-xl break-words">
        {[...failures, ...leaks].map((failure) => (
          <p key={failure}>{inert(failure)}</p>
        ))}
      </Cell>
    </Row>
  );
}
