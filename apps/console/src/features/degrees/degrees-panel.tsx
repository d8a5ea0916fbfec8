"use client";
import type { FeedComponent } from "@redoubt/shared";
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { CommandLine } from "@/ui/hash";
import { PageHeader } from "@/ui/page";
import { Status } from "@/ui/status";
import { Unavailable } from "@/ui/unavailable";
import { useService } from "../health/use-service";
import { lanesOf } from "../overview/topology/layout";
import { Topology } from "../overview/topology/topology";
import { FailureDomains } from "../placement/failure-domains";
import { ReplaceButton } from "../placement/replace-dialog";
import { usePermission } from "../shell/use-permission";
import { ChangeProgress } from "./change-progress";
import { FailuresTable } from "./failures-table";
import { PlanPreview } from "./plan-preview";
import { AutomaticScaling, Recommendation } from "./recommendation";
import { Stepper } from "./stepper";
import { usePlanning } from "./use-planning";

export function DegreesPanel() {
  const { data, error } = useQuery({ ...useTRPC().degrees.list.queryOptions(), refetchInterval: beatMs });
  const { status, stale, error: statusError } = useService();
  const mayPlan = usePermission("degree.plan");
  const planning = usePlanning();
  const degrees = lanesOf(status?.cluster.profile ?? "").flatMap(
    (lane) => data?.find(({ component, adjustable }) => component === lane && adjustable) ?? [],
  );
  const isRunning = ({ component }: { component: FeedComponent }): boolean =>
    degrees.some((each) => each.component === component && each.change?.state === "running");
  const plan = planning.plan && !isRunning(planning.plan) ? planning.plan : undefined;
  const controlsOf = (component: FeedComponent) => {
    const degree = degrees.find((each) => each.component === component);
    return degree && <Stepper degree={degree} planning={planning} />;
  };
  return (
    <>
      <PageHeader
        title="Replication degrees"
        sentence={
          mayPlan
            ? "Add or remove servers with + and −. The plan is drawn first, and nothing changes until you apply it."
            : "The servers of each group, and the faults it tolerates. Your role may not change them."
        }
      />
      {status === undefined ? (
        <Unavailable error={statusError} what="the cluster" />
      ) : (
        <Topology status={status} stale={stale} plan={plan} controlsOf={mayPlan ? controlsOf : undefined}>
          {plan && <PlanPreview plan={plan} planning={planning} />}
          {!plan && planning.error && (
            <Banner
              tone="bad"
              title={problemOf(planning.error).sentence}
              action={
                <Button size="sm" onClick={planning.close}>
                  Discard
                </Button>
              }
              urgent
              className="mt-2"
            />
          )}
        </Topology>
      )}
      <div className="mt-4 flex flex-col gap-3 empty:hidden">
        {data === undefined && status !== undefined && <Unavailable error={error} what="the degrees" />}
        {degrees.map(({ component, change }) => change && <ChangeProgress key={component} change={change} />)}
        {degrees
          .flatMap((degree) => (isRunning(degree) ? [] : degree.down))
          .map((server) => (
            <div key={server} className="flex flex-wrap items-center gap-3">
              <Status tone="bad">{server} is down</Status>
              <ReplaceButton server={server} size="sm" />
            </div>
          ))}
        {degrees.map((degree) => (
          <Recommendation key={degree.component} degree={degree} />
        ))}
      </div>
      <FailureDomains className="mt-6" />
      {degrees.length > 0 && <AutomaticScaling degrees={degrees} />}
      <FailuresTable />
      <div className="mt-6 max-w-md">
        <CommandLine command="npx redoubt degree show" />
      </div>
    </>
  );
}
