"use client";
/** Servers that were frozen for forensics instead of being shut down, and the policy for the next one found faulty. */
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import type { IsolationArchive, IsolationState } from "@/live/types";
import { formatBytes } from "@/text/format";
import { inert } from "@/text/inert";
import { ConfirmButton } from "@/ui/forms/confirm";
import { DialogButton } from "@/ui/forms/dialog-host";
import { Hash } from "@/ui/hash";
import { Empty, Section } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { IsolateDialog } from "../nodes/isolate-dialog";
import { usePermission } from "../shell/use-permission";

export function Isolation({ className }: { className: string }) {
  const trpc = useTRPC();
  const { data, error } = useQuery({ ...trpc.isolation.show.queryOptions(), refetchInterval: beatMs });
  const mayIsolate = usePermission("server.isolate");

  return (
    <Section
      id="isolation"
      title="Isolated servers"
      className={className}
      aside={
        mayIsolate && (
          <DialogButton size="sm" action="isolate" dialog={(close) => <IsolateDialog onClose={close} />}>
            Isolate a server…
          </DialogButton>
        )
      }
    >
      {data === undefined ? (
        <Unavailable error={error} what="the isolated servers" />
      ) : (
        <>
          <Policy isolation={data} mayChange={mayIsolate} />
          {data.archives.length === 0 ? (
            <Empty title="No isolated servers">
              An isolated server is frozen, its memory, files and log are archived, and a clean process replaces it.
            </Empty>
          ) : (
            <ArchivesTable archives={data.archives} maySave={mayIsolate} />
          )}
        </>
      )}
    </Section>
  );
}

function Policy({ isolation, mayChange }: { isolation: IsolationState; mayChange: boolean }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const set = useMutation(
    trpc.isolation.setPolicy.mutationOptions({
      onSettled: () => queryClient.invalidateQueries({ queryKey: trpc.isolation.pathKey() }),
    }),
  );
  const { policy, underWay } = isolation;
  const other = policy === "isolate" ? "shut-down" : "isolate";
  return (
    <div className="mb-2 flex flex-wrap items-center gap-x-3 gap-y-1 text-ink-soft">
      <p>
        {policy === "isolate"
          ? "Faulty servers are isolated, at most one every ten minutes; the others are shut down."
          : "Faulty servers are shut down immediately, without an archive."}
        {underWay.length > 0 && ` Frozen now: ${underWay.join(", ")}.`}
      </p>
      {mayChange && (
        <ConfirmButton
          size="sm"
          disabled={set.isPending}
          question={other === "isolate" ? "Isolate faulty servers?" : "Shut down faulty servers?"}
          consequence={
            other === "isolate"
              ? "Their memory, which includes client data, is archived on disk."
              : "Their memory is no longer archived as evidence."
          }
          action="Change policy"
          onConfirm={() => set.mutate({ policy: other })}
        >
          {other === "isolate" ? "Isolate faulty servers" : "Shut down faulty servers"}
        </ConfirmButton>
      )}
      {set.isError && (
        <p role="alert" className="text-bad text-xs">
          {problemOf(set.error).sentence}
        </p>
      )}
    </div>
  );
}

function ArchivesTable({ archives, maySave }: { archives: readonly IsolationArchive[]; maySave: boolean }) {
  return (
    <Table label="Isolated servers" stacks>
      <Head titles={["Server", "Isolated", "Reason", "By", "Archive", "SHA-256", maySave && { unseen: "Action" }]} />
      <tbody>
        {archives.map((archive) => (
          <Row key={archive.archiveId} className="align-top">
            <RowHeader className="whitespace-nowrap">{archive.server}</RowHeader>
            <Cell data-label="Isolated">
              <Time iso={archive.isolatedAt} />
            </Cell>
            <Cell data-label="Reason" className="min-w-44 max-w-96 break-words">
              {inert(archive.reason)}
            </Cell>
            <Cell data-label="By">{inert(archive.by)}</Cell>
            <Cell data-label="Archive" className="max-w-80 break-words">
              {archive.failure === null ? formatBytes(archive.bytes) : `failed: ${archive.failure}`}
              {archive.leftOut.length > 0 && `, without ${archive.leftOut.join("; ")}`}
            </Cell>
            <Cell data-label="SHA-256">{archive.failure === null && <Hash value={archive.sha256} />}</Cell>
            {maySave && (
              <Cell className="text-right">
                {archive.failure === null && (
                  <a
                    href={`/isolated/${archive.archiveId}`}
                    download
                    className="underline"
                    aria-label={`Download the archive of ${archive.server}`}
                  >
                    Download
                  </a>
                )}
              </Cell>
            )}
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
