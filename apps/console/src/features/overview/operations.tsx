"use client";
/** Rate, errors and latency of each operation, busiest first. */
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import { formatCount, formatDuration, formatPercent, formatRate } from "@/text/format";
import { inert } from "@/text/inert";
import { Empty, Section } from "@/ui/page";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { usePage } from "@/ui/use-page";

const rowsShown = 10;
const columns = ["Requests", "Per second", "5xx", "4xx", "p50", "p99"] as const;

const latency = (ms: number | null): string => (ms === null ? "–" : formatDuration(ms));
const errors = (count: number, requests: number): string =>
  count === 0 ? "0" : `${formatCount(count)} (${formatPercent((100 * count) / requests)})`;

export function Operations({ className }: { className: string }) {
  const { data, error } = useQuery({ ...useTRPC().cluster.operations.queryOptions(), refetchInterval: beatMs });
  const { shown, pager } = usePage(data?.operations ?? [], "operations", rowsShown);
  const since = data && (
    <>
      since <Time iso={data.since} />
    </>
  );
  return (
    <Section id="operations" title="Operations" aside={since} className={className}>
      {data === undefined ? (
        <Unavailable error={error} what="the operations" />
      ) : data === null ? (
        <Empty title="No traffic regulator is reporting its operations" />
      ) : shown.length === 0 ? (
        <Empty title="No operation was called in this period" />
      ) : (
        <Table label="Operations" stacks>
          <Head titles={["Operation", ...columns.map((figures) => ({ figures }))]} />
          <tbody>
            {shown.map(({ operation, requests, requestsPerSecond, serverErrors, clientErrors, p50Ms, p99Ms, slow }) => {
              const cells: Record<(typeof columns)[number], string> = {
                Requests: formatCount(requests),
                "Per second": formatRate(requestsPerSecond),
                "5xx": errors(serverErrors, requests),
                "4xx": errors(clientErrors, requests),
                p50: latency(p50Ms),
                p99: latency(p99Ms),
              };
              return (
                <Row key={operation}>
                  <RowHeader>
                    {inert(operation)}
                    {slow && (
                      <Status tone="warn" className="ml-3 font-normal">
                        now {latency(slow.p50Ms)}, usually {latency(slow.usualMs)}
                      </Status>
                    )}
                  </RowHeader>
                  {columns.map((column) => (
                    <Cell
                      key={column}
                      numeric
                      data-label={column}
                      className={column === "5xx" && serverErrors > 0 ? "text-bad" : ""}
                    >
                      {cells[column]}
                    </Cell>
                  ))}
                </Row>
              );
            })}
          </tbody>
        </Table>
      )}
      {pager}
    </Section>
  );
}
