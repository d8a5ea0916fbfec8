"use client";
/** The pending or the failed deliveries of one effect, a page at a time. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { useQueryState } from "nuqs";
import { useEffect } from "react";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import type { EffectStatus } from "@/live/types";
import { formatCount } from "@/text/format";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { useDialog } from "@/ui/forms/dialog-host";
import { Empty, Section } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { usePermission } from "../shell/use-permission";
import { type BulkAction, BulkDialog } from "./bulk-dialog";
import { DeliveriesTable } from "./deliveries-table";
import { DiscardDialog } from "./discard-dialog";
import { ResolveDialog } from "./resolve-dialog";
import { useRefresh } from "./use-refresh";

/** Each refetch is a request to the cluster. A change in the counts triggers one sooner. */
const refetchMs = 15_000;

export function Deliveries({ effect, state }: { effect: EffectStatus; state: "pending" | "failed" }) {
  const { name } = effect;
  const trpc = useTRPC();
  const [after, setAfter] = useQueryState("after", { history: "push" });
  const options = trpc.effects.deliveries.queryOptions({ name, state, ...(after === null ? {} : { after }) });
  const { data, error, refetch } = useQuery({ ...options, staleTime: 0, refetchInterval: refetchMs });
  const count = effect[state];
  const total = data?.total;
  useEffect(() => {
    if (total !== undefined && count !== total) void refetch();
  }, [count, total, refetch]);
  const retry = useMutation(trpc.effects.retry.mutationOptions({ onSettled: useRefresh() }));
  const open = useDialog();
  const bulk = (action: BulkAction) =>
    open((close) => (
      <BulkDialog
        name={name}
        action={action}
        onRetry={(previewId) => retry.mutateAsync({ name, previewId })}
        onClose={close}
      />
    ));
  const mayRetry = usePermission("effect.retry");
  const mayManage = usePermission("effect.manage");
  const actions = state === "failed" && Boolean(total) && (
    <span className="flex gap-2">
      {mayManage && (
        <Button size="sm" onClick={() => bulk("discard")}>
          Discard all…
        </Button>
      )}
      {mayRetry && (
        <Button size="sm" look="primary" disabled={retry.isPending} onClick={() => bulk("retry")}>
          Retry all
        </Button>
      )}
    </span>
  );
  return (
    <Section
      id="deliveries"
      title={`${state === "failed" ? "Failed" : "Pending"} deliveries of ${name}`}
      aside={actions}
    >
      <div className="flex flex-col gap-2">
        {retry.isError && <Banner tone="bad" title={problemOf(retry.error).sentence} urgent />}
        {retry.isSuccess && (
          <Banner tone="idle" title={`Queued for another attempt: ${formatCount(retry.data.count)}`} />
        )}
        {data?.deliveries.some((each) => each.isOutcomeUnknown) && (
          <Banner tone="warn" title="Calls with an unknown outcome are not retried. An administrator resolves each." />
        )}
        {data === undefined || error !== null ? (
          <Unavailable error={error} what="the deliveries" />
        ) : data.deliveries.length === 0 ? (
          <Empty title={`No ${state} deliveries`}>Select a number in the table above to see other deliveries.</Empty>
        ) : (
          <DeliveriesTable
            deliveries={data.deliveries}
            state={state}
            onRetry={mayRetry ? (id) => retry.mutate({ name, id }) : undefined}
            onResolve={
              mayManage ? (id) => open((close) => <ResolveDialog name={name} id={id} onClose={close} />) : undefined
            }
            onDiscard={
              mayManage ? (id) => open((close) => <DiscardDialog name={name} id={id} onClose={close} />) : undefined
            }
          />
        )}
        <Paging isFirst={after === null} next={data?.next ?? null} onGo={setAfter} />
      </div>
    </Section>
  );
}

function Paging({
  isFirst,
  next,
  onGo,
}: {
  isFirst: boolean;
  next: string | null;
  onGo: (after: string | null) => void;
}) {
  if (isFirst && next === null) return null;
  return (
    <div className="flex justify-end gap-2">
      <Button size="sm" disabled={isFirst} onClick={() => onGo(null)}>
        First page
      </Button>
      <Button size="sm" disabled={next === null} onClick={() => onGo(next)}>
        Next page
      </Button>
    </div>
  );
}
