"use client";
import { useMutation, useQuery } from "@tanstack/react-query";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import { plural } from "@/text/format";
import { TextField } from "@/ui/field";
import { DurationField, msOf, ReasonField } from "@/ui/forms/fields";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { openIncidentsInput } from "../shell/open-counts";

export interface SilenceDialogProps {
  /** The initial subject; empty means everything. */
  readonly name?: string;
  readonly onClose: () => void;
}

export function SilenceDialog({ name: firstName = "", onClose }: SilenceDialogProps) {
  const trpc = useTRPC();
  const form = useForm({ about: firstName, forMs: "1h", reason: "" });
  const incidents = useQuery(trpc.incidents.groups.queryOptions(openIncidentsInput));
  const add = useMutation(trpc.silences.add.mutationOptions(useRefresh(trpc.silences.pathKey(), onClose)));
  const name = form.values.about.trim();
  const matching = incidents.data?.filter(({ subjects }) => name === "" || subjects.includes(name)).length;
  return (
    <FormDialog
      title="Silence alerts"
      description="Suppresses alerts for one subject. Incidents are still recorded, and any that are open when the silence expires raise an alert."
      action="Silence"
      form={form}
      onSend={({ about, forMs, reason }) =>
        add.mutateAsync({ about: about.trim() || null, reason, forMs: msOf(forMs) })
      }
      onClose={onClose}
    >
      <div className="grid items-start gap-4 sm:grid-cols-[minmax(0,1fr)_160px]">
        <TextField
          label="Subject"
          placeholder="everything"
          hint={
            <span aria-live="polite">
              A server, node, client or operation.
              {matching !== undefined && ` Matches ${plural(matching, "open incident")}.`}
            </span>
          }
          autoComplete="off"
          spellCheck={false}
          {...form.field("about")}
        />
        <DurationField label="Duration" form={form} name="forMs" />
      </div>
      <ReasonField form={form} />
    </FormDialog>
  );
}
