"use client";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";
import { useTRPC } from "@/live/trpc";
import { plural } from "@/text/format";
import { SelectField, TextField } from "@/ui/field";
import { FormDialog } from "../shell/form-dialog";
import { openIncidentsInput } from "../shell/open-counts";
import { ReasonField, useReason } from "../shell/reason-field";

const hourMs = 3_600_000;
const durations = [
  { label: "1 hour", forMs: hourMs },
  { label: "2 hours", forMs: 2 * hourMs },
  { label: "4 hours", forMs: 4 * hourMs },
  { label: "1 day", forMs: 24 * hourMs },
  { label: "1 week", forMs: 7 * 24 * hourMs },
] as const;

export interface SilenceDialogProps {
  /** The initial subject; empty means everything. */
  readonly name?: string;
  readonly onClose: () => void;
}

export function SilenceDialog({ name: firstName = "", onClose }: SilenceDialogProps) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const reason = useReason();
  const [about, setAbout] = useState(firstName);
  const [duration, setDuration] = useState<(typeof durations)[number]>(durations[0]);
  const incidents = useQuery(trpc.incidents.groups.queryOptions(openIncidentsInput));
  const add = useMutation(
    trpc.silences.add.mutationOptions({
      onSuccess: onClose,
      onSettled: () => queryClient.invalidateQueries({ queryKey: trpc.silences.pathKey() }),
    }),
  );
  const name = about.trim();
  const matching = (incidents.data ?? []).filter(({ subjects }) => name === "" || subjects.includes(name)).length;
  const send = () => {
    if (reason.isGiven()) add.mutate({ about: name === "" ? null : name, reason: reason.text, forMs: duration.forMs });
  };
  return (
    <FormDialog
      title="Silence alerts"
      description="Suppresses alerts for one subject. Incidents are still recorded, and any that are open when the silence expires raise an alert."
      action="Silence"
      sending={add}
      onSend={send}
      onClose={onClose}
    >
      <div className="grid items-start gap-4 sm:grid-cols-[minmax(0,1fr)_160px]">
        <TextField
          label="Subject"
          placeholder="everything"
          hint={
            <span aria-live="polite">
              A server, node, client or operation. Matches {plural(matching, "open incident")}.
            </span>
          }
          value={about}
          autoComplete="off"
          spellCheck={false}
          maxLength={200}
          onChange={(event) => setAbout(event.target.value)}
        />
        <SelectField
          label="Duration"
          value={duration.label}
          onChange={(event) => setDuration(durations.find((each) => each.label === event.target.value) ?? durations[0])}
          options={durations.map(({ label }) => ({ value: label, label }))}
        />
      </div>
      <ReasonField reason={reason} />
    </FormDialog>
  );
}
