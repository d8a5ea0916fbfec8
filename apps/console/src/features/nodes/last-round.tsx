"use client";
/** The fault tolerance that each component had left during the last or current rolling restart. */
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { RenewalRound } from "@/live/types";
import { plural, titleOf } from "@/text/format";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";

/** Steps that are shown; a round of every server has about as many for each component. */
const stepsMax = 12;

export function LastRound() {
  const trpc = useTRPC();
  const { data: round } = useQuery({ ...trpc.servers.round.queryOptions(), refetchInterval: beatMs });
  if (!round || round.components.length === 0) return null;
  return (
    <details className="mb-2">
      <summary className="cursor-pointer text-ink-soft">
        {round.endedAt === null ? "The current round" : "The last round"} started <Time iso={round.startedAt} />:{" "}
        {leastOf(round)}
      </summary>
      <Table label="Faults tolerated during the round" stacks>
        <Head titles={["Component", { figures: "By design" }, { figures: "Minimum" }, "Timeline"]} />
        <tbody>
          {round.components.map(({ component, byDesign, least, timeline }) => (
            <Row key={component} className="align-top">
              <RowHeader className="whitespace-nowrap">{titleOf(component)}</RowHeader>
              <Cell numeric data-label="By design">
                {byDesign}
              </Cell>
              <Cell numeric data-label="Minimum">
                {least}
              </Cell>
              <Cell data-label="Timeline">
                {timeline.length > stepsMax && "… "}
                {timeline.slice(-stepsMax).map(({ at, faults }, index) => (
                  <span key={at} className="whitespace-nowrap">
                    {index > 0 && ", "}
                    <Time iso={at} />: {faults}
                  </span>
                ))}
              </Cell>
            </Row>
          ))}
        </tbody>
      </Table>
    </details>
  );
}

function leastOf({ components }: RenewalRound): string {
  const least = Math.min(...components.map((each) => each.least));
  return `every group tolerated at least ${plural(least, "fault")} throughout`;
}
