"use client";
/** Changes the limits of the retention policy. The archive folder is chosen on the command line. */
import { bytesText, durationText, parseBytes, parseDuration } from "@redoubt/shared";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { formatDuration } from "@/text/format";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { DurationField, SizeField } from "@/ui/forms/fields";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";

interface PolicyDialogProps {
  retention: Answers["retention"]["show"];
  onClose: () => void;
}

export function PolicyDialog({ retention: { policy, idempotencyWindowMs }, onClose }: PolicyDialogProps) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const form = useForm({
    maxAgeMs: policy.maxAgeMs === null ? "" : durationText(policy.maxAgeMs),
    maxBytes: policy.maxBytes === null ? "" : bytesText(policy.maxBytes),
  });
  const save = useMutation(
    trpc.retention.set.mutationOptions({
      onSuccess(overview) {
        queryClient.setQueryData(trpc.retention.show.queryKey(), overview);
        onClose();
      },
    }),
  );
  const maxAgeMs = parseDuration(form.values.maxAgeMs) ?? null;
  const maxBytes = parseBytes(form.values.maxBytes) ?? null;
  const isOn = maxAgeMs !== null || maxBytes !== null;
  return (
    <FormDialog
      title="Limits on history"
      description={`History that exceeds either limit is dropped. The last ${formatDuration(idempotencyWindowMs)}, each object's newest version and whatever a hold needs are always kept.`}
      action={isOn ? "Save and drop older history" : "Keep all new history"}
      form={form}
      onSend={() => save.mutateAsync({ maxAgeMs, maxBytes })}
      onClose={onClose}
    >
      <DurationField
        label="Age limit"
        hint="Such as 36h or 90d; m means minutes. Empty: no limit."
        isOptional
        form={form}
        name="maxAgeMs"
      />
      <SizeField
        label="Size limit per replica"
        hint="Such as 500MiB or 20GiB, before compression. Empty: no limit."
        isOptional
        form={form}
        name="maxBytes"
      />
      {isOn && <Consequence archiveFolder={policy.archiveFolder} />}
    </FormDialog>
  );
}

function Consequence({ archiveFolder }: { archiveFolder: string | null }) {
  return (
    <>
      <Banner tone="warn" title="Dropped history does not come back">
        {archiveFolder === null
          ? "To keep its files, first choose an archive folder on the manager's machine."
          : `Its files are moved to ${inert(archiveFolder)}.`}
      </Banner>
      {archiveFolder === null && <CommandLine command="npx redoubt history retention set --archive /mnt/archive" />}
    </>
  );
}
