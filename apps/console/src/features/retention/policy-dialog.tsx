"use client";
/** Changes the limits of the retention policy. The archive folder is chosen on the command line. */
import { durationText } from "@redoubt/shared";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { formatDuration } from "@/text/format";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { TextField } from "@/ui/field";
import { CommandLine } from "@/ui/hash";
import { FormDialog } from "../shell/form-dialog";
import { ageOfText, GIB, limitOfText, textOfLimit } from "./limits";

interface PolicyDialogProps {
  retention: Answers["retention"]["show"];
  onClose: () => void;
}

const problemOf = (limit: number | null): string | undefined =>
  Number.isNaN(limit) ? "Enter a number above 0, or leave it empty." : undefined;

export function PolicyDialog({ retention: { policy, idempotencyWindowMs }, onClose }: PolicyDialogProps) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const [age, setAge] = useState(policy.maxAgeMs === null ? "" : durationText(policy.maxAgeMs));
  const [size, setSize] = useState(textOfLimit(policy.maxBytes, GIB));
  const save = useMutation(
    trpc.retention.set.mutationOptions({
      onSuccess(overview) {
        queryClient.setQueryData(trpc.retention.show.queryKey(), overview);
        onClose();
      },
    }),
  );
  const maxAgeMs = ageOfText(age);
  const maxBytes = limitOfText(size, policy.maxBytes, GIB);
  const isOn = maxAgeMs !== null || maxBytes !== null;
  return (
    <FormDialog
      title="Limits on history"
      description={`History that exceeds either limit is dropped. The last ${formatDuration(idempotencyWindowMs)}, each object's newest version and the evidence of open incidents are always kept.`}
      action={isOn ? "Save and drop older history" : "Keep all new history"}
      isReady={!Number.isNaN(maxAgeMs) && !Number.isNaN(maxBytes)}
      sending={save}
      onSend={() => save.mutate({ maxAgeMs, maxBytes })}
      onClose={onClose}
    >
      {(problems) => (
        <>
          <TextField
            label="Age limit"
            hint="Such as 36h or 90d; m means minutes. Empty: no limit."
            value={age}
            onChange={(event) => setAge(event.target.value)}
            error={
              Number.isNaN(maxAgeMs) ? "Enter a duration such as 36h or 90d, or leave it empty." : problems.maxAgeMs
            }
          />
          <TextField
            label="Size limit per replica in GiB"
            hint="Before compression. Empty: no limit."
            value={size}
            inputMode="decimal"
            onChange={(event) => setSize(event.target.value)}
            error={problemOf(maxBytes) ?? problems.maxBytes}
          />
          {isOn && <Consequence archiveFolder={policy.archiveFolder} />}
        </>
      )}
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
