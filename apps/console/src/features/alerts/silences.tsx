"use client";
/** Silences and maintenance, which suppress selected alerts for a while. */
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import type { Silence } from "@/live/types";
import { inert } from "@/text/inert";
import { ConfirmButton } from "@/ui/forms/confirm";
import { DialogButton } from "@/ui/forms/dialog-host";
import { Section } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { usePage } from "@/ui/use-page";
import { MaintenanceTable, useMaintenance } from "../maintenance/maintenance";
import { MaintenanceDialog } from "../maintenance/maintenance-dialog";
import { usePermission } from "../shell/use-permission";
import { SilenceDialog } from "./silence-dialog";

export function SilenceButtons() {
  if (!usePermission("alert.silence")) return null;
  return (
    <>
      <DialogButton action="silence" dialog={(close) => <SilenceDialog onClose={close} />}>
        Silence…
      </DialogButton>
      <DialogButton action="maintenance" dialog={(close) => <MaintenanceDialog onClose={close} />}>
        Schedule maintenance…
      </DialogButton>
    </>
  );
}

/** What keeps subscribers from being alerted. Shows nothing if nothing does. */
export function Silences() {
  const silences = useQuery({ ...useTRPC().silences.list.queryOptions(), refetchInterval: beatMs });
  const windows = useMaintenance();
  const mayEnd = usePermission("alert.silence");
  return (
    <>
      {silences.data?.length !== 0 && (
        <Section id="silences" title="Silences" aside="incidents are still recorded, and alert when it expires">
          {silences.data === undefined ? (
            <Unavailable error={silences.error} what="the silences" />
          ) : (
            <SilencesTable silences={silences.data} mayEnd={mayEnd} />
          )}
        </Section>
      )}
      {windows.data?.length !== 0 && (
        <Section id="maintenance" title="Maintenance" aside="suppresses down alerts for the node and its servers">
          {windows.data === undefined ? (
            <Unavailable error={windows.error} what="the maintenance windows" />
          ) : (
            <MaintenanceTable windows={windows.data} mayEnd={mayEnd} />
          )}
        </Section>
      )}
    </>
  );
}

function SilencesTable({ silences, mayEnd }: { silences: readonly Silence[]; mayEnd: boolean }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const { shown, pager } = usePage(silences, "silences");
  const end = useMutation(
    trpc.silences.end.mutationOptions({
      onSettled: () => queryClient.invalidateQueries({ queryKey: trpc.silences.pathKey() }),
    }),
  );
  return (
    <>
      <Table label="Silences" stacks>
        <Head titles={["Subject", "Reason", "Created by", "Expires", { unseen: "Action" }]} />
        <tbody>
          {shown.map(({ silenceId, about, reason, by, until }) => (
            <Row key={silenceId}>
              <RowHeader className="break-words">{about === null ? "Everything" : inert(about)}</RowHeader>
              <Cell className="min-w-44 max-w-96 break-words">{inert(reason)}</Cell>
              <Cell data-label="Created by">{inert(by)}</Cell>
              <Cell data-label="Expires">
                <Time iso={until} />
              </Cell>
              <Cell className="text-right">
                {mayEnd && (
                  <ConfirmButton
                    size="sm"
                    aria-label={`End the silence about ${about ?? "everything"}`}
                    disabled={end.isPending}
                    question={`End the silence about ${inert(about ?? "everything")}?`}
                    consequence="Incidents that are still open raise their alerts now."
                    action="End silence"
                    onConfirm={() => end.mutate({ silenceId })}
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
      {end.isError && (
        <p role="alert" className="mt-2 text-bad text-xs">
          {problemOf(end.error).sentence}
        </p>
      )}
    </>
  );
}
