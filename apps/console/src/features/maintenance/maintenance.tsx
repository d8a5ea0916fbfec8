"use client";
/** The maintenance windows of nodes, for node operators and for anyone who wonders why alerts are missing. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { MaintenanceWindow } from "@/live/types";
import { inert } from "@/text/inert";
import { ErrorText } from "@/ui/error-text";
import { ConfirmButton } from "@/ui/forms/confirm";
import { DialogButton } from "@/ui/forms/dialog-host";
import { Empty, Section } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { usePage } from "@/ui/use-page";
import { usePermission } from "../shell/use-permission";
import { MaintenanceDialog } from "./maintenance-dialog";

export function useMaintenance() {
  const trpc = useTRPC();
  return useQuery({ ...trpc.maintenance.list.queryOptions(), refetchInterval: beatMs });
}

export function Maintenance({ className }: { className?: string }) {
  const { data, error } = useMaintenance();
  const mayPlan = usePermission("alert.silence");

  return (
    <Section
      id="maintenance"
      title="Maintenance"
      className={className ?? ""}
      aside={
        mayPlan && (
          <DialogButton size="sm" dialog={(close) => <MaintenanceDialog onClose={close} />}>
            Schedule maintenance…
          </DialogButton>
        )
      }
    >
      {data === undefined ? (
        <Unavailable error={error} what="the maintenance windows" />
      ) : data.length === 0 ? (
        <Empty title="No maintenance scheduled">
          During maintenance, down alerts for the node and its servers are suppressed. Other alerts are still sent.
        </Empty>
      ) : (
        <MaintenanceTable windows={data} mayEnd={mayPlan} />
      )}
    </Section>
  );
}

export function MaintenanceTable({ windows, mayEnd }: { windows: readonly MaintenanceWindow[]; mayEnd: boolean }) {
  const trpc = useTRPC();
  const { shown, pager } = usePage(windows, "maintenance windows");
  const end = useMutation(trpc.maintenance.end.mutationOptions(useRefresh(trpc.maintenance.pathKey())));
  return (
    <>
      <Table label="Maintenance" stacks>
        <Head titles={["Node", "Reason", "By", "From", "Until", { unseen: "Action" }]} />
        <tbody>
          {shown.map(({ windowId, node, reason, by, since, until }) => (
            <Row key={windowId}>
              <RowHeader className="whitespace-nowrap">{node}</RowHeader>
              <Cell className="min-w-44 max-w-96 break-words">{inert(reason)}</Cell>
              <Cell data-label="By">{inert(by)}</Cell>
              <Cell data-label="From">
                <Time iso={since} />
              </Cell>
              <Cell data-label="Until">
                <Time iso={until} />
              </Cell>
              <Cell className="text-right">
                {mayEnd && (
                  <ConfirmButton
                    size="sm"
                    aria-label={`End the maintenance of ${node}`}
                    disabled={end.isPending}
                    question={`End the maintenance of ${node}?`}
                    consequence="Anything that is still down raises an alert now."
                    action="End maintenance"
                    onConfirm={() => end.mutate({ windowId })}
                  >
                    End
                  </ConfirmButton>
                )}
              </Cell>
            </Row>
          ))}
        </tbody>
      </Table>
      {pager}
      <ErrorText error={end.error} className="mt-2" />
    </>
  );
}
