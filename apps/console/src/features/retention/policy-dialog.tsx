"use client";
/** Changes the limits of the retention policy. The archive folder is chosen on the command line. */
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
import { DAY_MS, GIB, limitOfText, textOfLimit } from "./limits";

interface PolicyDialogProps {
  retention: Answers["retention"]["show"];
  onClose: () => void;
}

const problemOf = (limit: number | null): string | undefined =>
  Number.isNaN(limit) ? "Enter a number above 0, or leave it empty." : undefined;

export function PolicyDialog({ retention: { policy, idempotencyWindowMs }, onClose }: PolicyDialogProps) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const [age, setAge] = useState(textOfLimit(policy.maxAgeMs, DAY_MS));
  const [size, setSize] = useState(textOfLimit(policy.maxBytes, GIB));
  const save = useMutation(
    trpc.retention.set.mutationOptions({
      onSuccess(overview) {
        queryClient.setQueryData(trpc.retention.show.queryKey(), overview);
        onClose();
      },
    }),
  );
  const maxAgeMs = limitOfText(age, policy.maxAgeMs, DAY_MS);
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
            label="Age limit in days"
            hint="Empty: no limit."
            value={age}
            inputMode="decimal"
            onChange={(event) => setAge(event.target.value)}
            error={problemOf(maxAgeMs) ?? problems.maxAgeMs}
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
      {archiveFolder === null && <CommandLine command="npx redoubt retention set --archive /mnt/archive" />}
    </>
  );
}
