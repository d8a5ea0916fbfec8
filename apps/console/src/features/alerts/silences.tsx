"use client";
/** Silences, which suppress selected alerts for a while. */
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";
import { beatMs } from "@/live/freshness";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import type { Silence } from "@/live/types";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { ConfirmButton } from "@/ui/forms/confirm";
import { Empty, PageHeader, Section } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { usePage } from "@/ui/use-page";
import { Maintenance } from "../maintenance/maintenance";
import { usePermission } from "../shell/use-permission";
import { SilenceDialog } from "./silence-dialog";

export function SilencesPanel() {
  return (
    <>
      <PageHeader
        title="Silences and maintenance"
        sentence="Both suppress alerts for a limited time. Incidents are still recorded."
      />
      <Silences />
      <Maintenance className="mt-8" />
    </>
  );
}

function Silences() {
  const trpc = useTRPC();
  const { data, error } = useQuery({ ...trpc.silences.list.queryOptions(), refetchInterval: beatMs });
  const maySilence = usePermission("alert.silence");
  const [isAdding, setAdding] = useState(false);
  return (
    <Section
      id="silences"
      title="Silences"
      aside={
        maySilence && (
          <Button size="sm" onClick={() => setAdding(true)}>
            Silence…
          </Button>
        )
      }
    >
      {data === undefined ? (
        <Unavailable error={error} what="the silences" />
      ) : data.length === 0 ? (
        <Empty title="No active silences">Incidents that are still open when a silence expires raise an alert.</Empty>
      ) : (
        <SilencesTable silences={data} mayEnd={maySilence} />
      )}
      {isAdding && <SilenceDialog onClose={() => setAdding(false)} />}
    </Section>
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
