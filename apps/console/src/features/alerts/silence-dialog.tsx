"use client";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";
import { useTRPC } from "@/live/trpc";
import { plural } from "@/text/format";
import { TextField } from "@/ui/field";
import { DurationField, msOf } from "@/ui/forms/duration-field";
import { FormDialog } from "../shell/form-dialog";
import { openIncidentsInput } from "../shell/open-counts";
import { ReasonField, useReason } from "../shell/reason-field";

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
  const [duration, setDuration] = useState("1h");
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
    if (reason.isGiven()) add.mutate({ about: name === "" ? null : name, reason: reason.text, forMs: msOf(duration) });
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
      {(problems) => (
        <>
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
              error={problems.about}
              autoComplete="off"
              spellCheck={false}
              maxLength={200}
              onChange={(event) => setAbout(event.target.value)}
            />
            <DurationField label="Duration" value={duration} onChange={setDuration} error={problems.forMs} />
          </div>
          <ReasonField reason={reason} />
        </>
      )}
    </FormDialog>
  );
}
