"use client";
import type { FeedComponent } from "@redoubt/shared";
import { useQuery } from "@tanstack/react-query";
import { groupOrder } from "@/features/overview/tolerance";
import { AsOf } from "@/live/as-of";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { DegreeDetail } from "@/live/types";
import { CommandLine } from "@/ui/hash";
import { PageHeader } from "@/ui/page";
import { Head, Table } from "@/ui/table";
import { Unavailable } from "@/ui/unavailable";
import { FailureDomains } from "../placement/failure-domains";
import { DegreeRow } from "./degree-row";
import { FailuresTable } from "./failures-table";

export function DegreesPanel() {
  const trpc = useTRPC();
  const { data, error } = useQuery({ ...trpc.degrees.list.queryOptions(), refetchInterval: beatMs });
  const first = data?.[0];
  return (
    <>
      <PageHeader
        title="Replication degrees"
        sentence="The number of servers of each component, and the faults it tolerates. A change is previewed before it is applied."
        actions={<span className="text-ink-faint text-xs">{first !== undefined && <AsOf iso={first.asOf} />}</span>}
      />
      {data === undefined ? (
        <Unavailable error={error} what="the degrees" />
      ) : (
        <Table label="Degrees" stacks>
          <Head titles={["Component", "Up", "Faults tolerated", "Size", "Automatic scaling"]} />
          {inOrder(data).map((degree) => (
            <DegreeRow key={degree.component} degree={degree} />
          ))}
        </Table>
      )}
      <FailureDomains className="mt-6" />
      <FailuresTable />
      <div className="mt-6 max-w-md">
        <CommandLine command="npx redoubt degree apply execution-server --count 5" />
      </div>
    </>
  );
}

function inOrder(degrees: readonly DegreeDetail[]): DegreeDetail[] {
  const place = (component: FeedComponent) => groupOrder.indexOf(component);
  return degrees.toSorted((one, other) => place(one.component) - place(other.component));
}
