"use client";
/** Requests that ended with a conflict or an exceeded limit, counted by operation and rule. */
import { conflictKeyOf, conflictKindTitles, conflictRuleText } from "@redoubt/shared";
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { formatCount } from "@/text/format";
import { inert } from "@/text/inert";
import { CommandLine, Hash } from "@/ui/hash";
import { NameLink } from "@/ui/link";
import { Empty, Section } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Ago, Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { usePage } from "@/ui/use-page";

type Count = Answers["conflicts"]["list"]["counts"][number];

const rowsShown = 10;

export function Conflicts({ className }: { className: string }) {
  const { data, error } = useQuery({ ...useTRPC().conflicts.list.queryOptions(), refetchInterval: beatMs });
  const { shown, pager } = usePage(data?.counts ?? [], "conflicts", rowsShown);
  return (
    <Section id="conflicts" title="Conflicts and limits" aside="refused, but not quarantined" className={className}>
      {data === undefined ? (
        <Unavailable error={error} what="the conflicts" />
      ) : shown.length === 0 ? (
        <Empty title="No request has met a conflict, a limit or an unreadable object in the last 30 days">
          A request that would store a duplicate, violate an invariant, exceed a limit or name an object that its caller
          may not read changes nothing, and is counted here instead of being quarantined.
        </Empty>
      ) : (
        <Table label="Conflicts and limits" stacks>
          <Head
            titles={["Operation", "Kind", "Rule", { figures: "Last 24 h" }, { figures: "Total" }, "Latest requests"]}
          />
          <tbody>
            {shown.map((count) => (
              <CountRow key={conflictKeyOf(count)} count={count} />
            ))}
          </tbody>
        </Table>
      )}
      {pager}
      <div className="mt-6 max-w-xl">
        <CommandLine command="npx redoubt request conflicts" />
      </div>
    </Section>
  );
}

function CountRow({ count }: { count: Count }) {
  return (
    <Row className="align-top">
      <RowHeader>{inert(count.operation)}</RowHeader>
      <Cell data-label="Kind" className="whitespace-nowrap">
        {conflictKindTitles[count.kind]}
      </Cell>
      <Cell data-label="Rule">{inert(conflictRuleText(count))}</Cell>
      <Cell data-label="Last 24 h" numeric>
        {formatCount(count.lastDay)}
      </Cell>
      <Cell data-label="Total" numeric>
        {formatCount(count.total)}
        <span className="block text-ink-faint text-xs">
          since <Time iso={count.since} />
        </span>
      </Cell>
      <Cell data-label="Latest requests">
        <ul className="text-xs">
          {count.examples.map(({ requestId, caller, at }) => (
            <li key={requestId} className="flex items-baseline gap-2">
              <NameLink href={`/requests/${requestId}`}>
                <Hash value={requestId} />
              </NameLink>
              <span className="max-w-48 truncate" title={inert(caller)}>
                {inert(caller)}
              </span>
              <Ago iso={at} className="text-ink-faint" />
            </li>
          ))}
        </ul>
      </Cell>
    </Row>
  );
}
