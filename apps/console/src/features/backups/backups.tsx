"use client";
/** The backup schedule and the most recent backups. */
import { timeLeftClause } from "@redoubt/shared";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { formatBytes, formatDuration, plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { type Fact, Facts } from "@/ui/facts";
import { DialogButton } from "@/ui/forms/dialog-host";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { Section } from "@/ui/page";
import { ProgressBar } from "@/ui/progress";
import { Status } from "@/ui/status";
import { Ago, Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { usePermission } from "../shell/use-permission";
import { BackupsTable } from "./backups-table";
import { ScheduleDialog } from "./schedule-dialog";

type Backups = Answers["backups"]["show"];

const useBackups = () => useQuery({ ...useTRPC().backups.show.queryOptions(), refetchInterval: beatMs });

export function BackupState({ className }: { className: string }) {
  const { data, error } = useBackups();
  const mayRun = usePermission("backup.run");
  const maySchedule = usePermission("backup.schedule");
  return (
    <Section
      id="backups"
      title="Backups"
      className={className}
      aside={
        data && (
          <span className="flex flex-wrap gap-2">
            {maySchedule && (
              <DialogButton
                size="sm"
                action="schedule"
                dialog={(close) => <ScheduleDialog schedule={data.schedule} onClose={close} />}
              >
                {data.schedule ? "Change schedule…" : "Schedule…"}
              </DialogButton>
            )}
            {mayRun && (
              <DialogButton
                size="sm"
                look="primary"
                action="back-up"
                disabledReason={data.isRunning ? "A backup is running." : undefined}
                dialog={(close) => <BackUpDialog target={data.target} onClose={close} />}
              >
                Back up now…
              </DialogButton>
            )}
          </span>
        )
      }
    >
      {data === undefined ? (
        <Unavailable error={error} what="the backups" />
      ) : (
        <>
          {data.failure !== null && (
            <Banner tone="bad" title="The last scheduled backup failed" className="mb-4">
              <span className="whitespace-pre-line break-words">{inert(data.failure)}</span>
            </Banner>
          )}
          {data.isOverdue && <Banner tone="bad" title="The scheduled backup is overdue" className="mb-4" />}
          {data.isRunning && <Banner tone="accent" title="A backup is running" className="mb-4" />}
          {data.progress && <BackupProgress {...data.progress} />}
          <Facts facts={[["Last good backup", lastGood(data)], ...scheduleFacts(data)]} />
        </>
      )}
    </Section>
  );
}

export function RecentBackups() {
  const { data } = useBackups();
  const mayRun = usePermission("backup.run");
  if (!data?.history.length) return null;
  return (
    <Section id="recent" title="Recent backups" aside="good once read back and verified">
      <BackupsTable backups={data} mayVerify={mayRun} />
    </Section>
  );
}

function BackupProgress({ step, doneBytes, totalBytes, leftMs }: NonNullable<Backups["progress"]>) {
  return (
    <div className="mb-4 space-y-2">
      <p className="break-words first-letter:uppercase">
        {inert(step)}: {formatBytes(doneBytes)} of {formatBytes(totalBytes)}
        {timeLeftClause(leftMs)}
      </p>
      <ProgressBar label="Current step of the backup" done={doneBytes} total={totalBytes} />
    </div>
  );
}

const lastGood = ({ lastGoodAt }: Backups) =>
  lastGoodAt === null ? <Status tone="warn">None</Status> : <Ago iso={lastGoodAt} />;

function scheduleFacts({ schedule, nextAt }: Backups): Fact[] {
  if (schedule === null)
    return [
      [
        "Schedule",
        <Status key="none" tone="warn">
          None
        </Status>,
      ],
    ];
  const { intervalSeconds, dailyAt, folder, keep, keyFile } = schedule;
  return [
    [
      "Schedule",
      intervalSeconds === null ? `Daily at ${dailyAt} UTC` : `Every ${formatDuration(intervalSeconds * 1000)}`,
    ],
    ["Next backup", nextAt && <Time key="next" iso={nextAt} />],
    ["Folder", inert(folder)],
    ["Retention", plural(keep, "backup")],
    ["Encryption", keyFile === null ? "Off" : `Key file ${inert(keyFile)}`],
  ];
}

function BackUpDialog({ target, onClose }: { target: Backups["target"]; onClose: () => void }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const start = useMutation(
    trpc.backups.start.mutationOptions({
      onSuccess(status) {
        queryClient.setQueryData(trpc.backups.show.queryKey(), status);
        onClose();
      },
    }),
  );
  return (
    <FormDialog
      title="Back up now"
      description="The servers pause for at most two seconds. The file contains the cluster’s secrets, and is kept until you delete it."
      action="Back up"
      form={useForm({})}
      onSend={() => start.mutateAsync({})}
      onClose={onClose}
    >
      <Facts
        facts={[
          ["Folder", inert(target.folder)],
          ["Encryption", target.isEncrypted ? "With the schedule’s key" : "Off"],
        ]}
      />
      {target.isDefault && (
        <Banner tone="warn" title="This folder is lost together with the data">
          Copy the file to another machine, or set a schedule, whose folder is then used here too.
        </Banner>
      )}
    </FormDialog>
  );
}
