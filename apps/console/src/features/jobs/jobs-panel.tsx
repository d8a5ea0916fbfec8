"use client";
/** The manager's running and recent jobs. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { inert } from "@/text/inert";
import { DialogButton } from "@/ui/forms/dialog-host";
import { ReasonDialog } from "@/ui/forms/form-dialog";
import { Empty, PageHeader } from "@/ui/page";
import { ProgressBar } from "@/ui/progress";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";

type Job = Answers["jobs"]["show"];

const tones = { running: "accent", done: "good", cancelled: "idle", failed: "bad" } as const;

export function JobsPanel() {
  const { data, error } = useQuery({ ...useTRPC().jobs.list.queryOptions(), refetchInterval: beatMs });

  return (
    <>
      <PageHeader title="Jobs" sentence="Work that takes a while, such as repairs, degree changes and backups." />

      {data === undefined || error ? (
        <Unavailable error={error} what="the jobs" />
      ) : data.length === 0 ? (
        <Empty title="No job has run yet" />
      ) : (
        <Table label="Jobs" stacks>
          <Head titles={["Job", "ID", "Started", "State", { unseen: "Action" }]} />
          <tbody>
            {data.map((job) => (
              <Row key={job.id}>
                <RowHeader>{inert(job.title)}</RowHeader>
                <Cell className="font-mono text-xs">{job.id}</Cell>
                <Cell>
                  <Time iso={job.startedAt} /> by {inert(job.startedBy)}
                </Cell>
                <Cell className="min-w-48 max-w-md [overflow-wrap:anywhere]">
                  <Status tone={job.activity === "blocked" ? "warn" : tones[job.state]} wrap>
                    {job.activity ?? job.state}: {inert(job.detail)}
                  </Status>
                  {job.progress && <ProgressBar label={inert(job.title)} {...job.progress} />}
                </Cell>
                <Cell className="text-right">
                  {job.mayCancel && (
                    <DialogButton
                      size="sm"
                      aria-label={`Cancel job ${job.id}`}
                      dialog={(close) => <CancelDialog job={job} onClose={close} />}
                    >
                      Cancel…
                    </DialogButton>
                  )}
                </Cell>
              </Row>
            ))}
          </tbody>
        </Table>
      )}
    </>
  );
}

function CancelDialog({ job: { id, title }, onClose }: { job: Job; onClose: () => void }) {
  const cancel = useMutation(useTRPC().jobs.cancel.mutationOptions({ onSuccess: onClose }));
  return (
    <ReasonDialog
      title={`Cancel job ${id}`}
      description={`${inert(title)} may first finish or undo what it has begun.`}
      action="Cancel the job"
      leave="Close"
      onSend={(reason) => cancel.mutateAsync({ id, reason })}
      onClose={onClose}
    />
  );
}
