"use client";
/** The recent backups and restores. A backup's file can be verified again. */
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { formatBytes, formatDuration } from "@/text/format";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";

type Backups = Answers["backups"]["show"];
type Run = Backups["history"][number];

export function BackupsTable({ backups, mayVerify }: { backups: Backups; mayVerify: boolean }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const verify = useMutation(
    trpc.backups.verify.mutationOptions({
      onSuccess: (status) => queryClient.setQueryData(trpc.backups.show.queryKey(), status),
    }),
  );
  return (
    <>
      {verify.error && <Banner tone="bad" title={problemOf(verify.error).sentence} urgent className="mb-2" />}
      <Table label="Recent backups" stacks>
        <Head
          titles={[
            "Started",
            "Kind",
            "File",
            { figures: "Size" },
            { figures: "Duration" },
            "Result",
            mayVerify && { unseen: "Action" },
          ]}
        />
        <tbody>
          {backups.history.map((run) => {
            const { id, startedAt, endedAt, action, isScheduled, file, bytes, error } = run;
            const hasFile = action === "backup.create" && error === null && !backups.pruned.includes(id);
            return (
              <Row key={id}>
                <RowHeader>
                  <Time iso={startedAt} />
                </RowHeader>
                <Cell>{action === "backup.restore" ? "Restore" : isScheduled ? "Scheduled" : "Manual"}</Cell>
                <Cell className="min-w-48 break-all font-mono text-xs">{inert(file)}</Cell>
                <Cell numeric data-label="Size" className="whitespace-nowrap">
                  {error === null ? formatBytes(bytes) : "–"}
                </Cell>
                <Cell numeric data-label="Duration" className="whitespace-nowrap">
                  {formatDuration(Math.max(0, Date.parse(endedAt) - Date.parse(startedAt)))}
                </Cell>
                <Cell className="min-w-48 max-w-md break-words">
                  <Result run={run} backups={backups} />
                </Cell>
                {mayVerify && (
                  <Cell className="text-right">
                    {hasFile && (
                      <Button
                        size="sm"
                        aria-label={`Verify ${file}`}
                        disabledReason={
                          (verify.isPending || backups.verifying !== null) && "A backup is being verified."
                        }
                        onClick={() => verify.mutate({ id })}
                      >
                        Verify
                      </Button>
                    )}
                  </Cell>
                )}
              </Row>
            );
          })}
        </tbody>
      </Table>
    </>
  );
}

function Result({ run, backups }: { run: Run; backups: Backups }) {
  const { id, action, error, warnings, endedAt, verification } = run;
  if (backups.verifying === id) return <Status tone="accent">Verifying…</Status>;
  if (backups.pruned.includes(id)) return <Status tone="idle">Deleted by the schedule</Status>;
  if (backups.missing.includes(id)) return <Status tone="bad">The file is gone or has changed</Status>;
  if (error !== null || verification?.error)
    return (
      <Status tone="bad" wrap>
        {inert(error === null ? `Verification failed: ${verification?.error}` : `Failed: ${error}`)}
      </Status>
    );
  return (
    <Status tone={warnings.length > 0 ? "warn" : "good"} wrap>
      {action === "backup.restore" ? "Restored" : verification ? "Verified again" : "Verified"}{" "}
      <Time iso={verification?.at ?? endedAt} />
      {warnings.map((warning) => `; ${inert(warning)}`)}
    </Status>
  );
}
