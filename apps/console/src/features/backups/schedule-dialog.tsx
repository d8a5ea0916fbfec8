"use client";
/** Sets when backups are taken and how many are kept. The host decides where they may go. */
import { durationText } from "@redoubt/shared";
import { useMutation, useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { inert } from "@/text/inert";
import { SelectField, TextField } from "@/ui/field";
import { DurationField, secondsOf } from "@/ui/forms/fields";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";

const timings = [
  { value: "daily", label: "Daily" },
  { value: "interval", label: "At an interval" },
  { value: "off", label: "Never" },
];

interface ScheduleDialogProps {
  schedule: Answers["backups"]["show"]["schedule"];
  onClose: () => void;
}

export function ScheduleDialog({ schedule, onClose }: ScheduleDialogProps) {
  const { backups } = useTRPC();
  // A folder that is allowed while the dialog is open appears in it.
  const destinations = useQuery({ ...backups.show.queryOptions(), refetchInterval: beatMs }).data?.destinations ?? [];
  const save = useMutation(backups.setSchedule.mutationOptions(useRefresh(backups.pathKey(), onClose)));
  const form = useForm({
    timing: schedule?.intervalSeconds ? "interval" : "daily",
    dailyAt: schedule?.dailyAt ?? "02:30",
    intervalSeconds: durationText(1_000 * (schedule?.intervalSeconds ?? 6 * 3_600)),
    folder: schedule?.folder ?? "",
    keep: String(schedule?.keep ?? 7),
  });
  const { timing, folder } = form.values;
  const destination = destinations.find((each) => each.folder === folder) ?? destinations[0];
  const send = ({ dailyAt, intervalSeconds, keep }: typeof form.values) =>
    save.mutateAsync(
      timing === "off" || destination === undefined
        ? null
        : {
            ...destination,
            keep: Number(keep),
            dailyAt: timing === "daily" ? dailyAt.trim() : null,
            intervalSeconds: timing === "interval" ? secondsOf(intervalSeconds) : null,
            withoutStores: schedule?.withoutStores,
          },
    );
  return (
    <FormDialog
      title="Schedule backups"
      description={timing === "off" ? "Existing backups stay." : "The first backup starts at once."}
      action="Save"
      form={form}
      onSend={send}
      disabledReason={destination === undefined && "The host allows no destination yet."}
      onClose={onClose}
    >
      <SelectField label="Back up" options={schedule ? timings : timings.slice(0, -1)} {...form.field("timing")} />
      {timing === "daily" && <TextField label="Time (UTC)" hint="Such as 02:30." {...form.field("dailyAt")} />}
      {timing === "interval" && <DurationField label="Interval" form={form} name="intervalSeconds" />}
      {timing !== "off" && (
        <>
          <TextField
            label="Backups to keep"
            hint="Older scheduled backups are deleted after each new one is verified."
            inputMode="numeric"
            {...form.field("keep", { required: true })}
          />
          {destination && (
            <SelectField
              label="Destination"
              hint={destination.keyFile ? `Encrypted with ${inert(destination.keyFile)}.` : "Not encrypted."}
              options={destinations.map((each) => ({ value: each.folder, label: inert(each.folder) }))}
              value={destination.folder}
              onChange={({ target }) => form.setValue("folder", target.value)}
            />
          )}
          <div className="flex flex-col gap-1.5">
            <p className="text-ink-soft text-xs">
              A backup holds the cluster’s secrets, so a destination must be allowed on a manager’s host:
            </p>
            <CommandLine command="npx redoubt backup allow /mnt/backups/redoubt" />
          </div>
        </>
      )}
    </FormDialog>
  );
}
