"use client";
import { useQuery } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import { formatDuration, titleOf } from "@/text/format";
import { inert } from "@/text/inert";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";

export function FailuresTable() {
  const trpc = useTRPC();
  const { data, error } = useQuery(trpc.degrees.failures.queryOptions());
  return (
    <section aria-labelledby="failures" className="mt-8 flex flex-col gap-2">
      <h2 id="failures" className="font-semibold">
        Failures
      </h2>
      {data === undefined ? (
        <Unavailable error={error} what="the failures" />
      ) : (
        <>
          <p className="text-ink-soft text-xs">
            {data.failures.length === 0 ? "No failures" : "Failures"} in the last {data.days} days. Planned stops do not
            count.
          </p>
          {data.failures.length > 0 && (
            <Table label="Failures" stacks>
              <Head
                titles={[
                  "Component",
                  "Node",
                  "Cause",
                  { figures: "Failures" },
                  { figures: "Mean time between" },
                  "Last",
                ]}
              />
              <tbody>
                {data.failures.map(({ component, node, cause, count, meanBetweenMs, lastAt }) => (
                  <Row key={`${component} ${node} ${cause}`}>
                    <RowHeader>{titleOf(component)}</RowHeader>
                    <Cell data-label="on">{node}</Cell>
                    <Cell>{inert(cause)}</Cell>
                    <Cell data-label="Failures" numeric>
                      {count}
                    </Cell>
                    <Cell data-label="Mean time between" numeric>
                      {meanBetweenMs === null ? "–" : formatDuration(meanBetweenMs)}
                    </Cell>
                    <Cell data-label="Last">
                      <Time iso={lastAt} />
                    </Cell>
                  </Row>
                ))}
              </tbody>
            </Table>
          )}
        </>
      )}
    </section>
  );
}
