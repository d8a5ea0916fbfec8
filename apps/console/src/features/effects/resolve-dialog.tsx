"use client";
/** What an operator has found out from the provider about a call whose outcome is unknown. */
import { shellWord } from "@redoubt/shared";
import { useMutation } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import { SelectField, TextArea } from "@/ui/field";
import { ReasonField } from "@/ui/forms/fields";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";
import { NameLink } from "@/ui/link";
import { useRefresh } from "./use-refresh";

const choices = [
  {
    value: "succeeded",
    label: "It was carried out",
    hint: "The follow-up operation gets the response below.",
    flag: "--response-file FILE",
  },
  {
    value: "rejected",
    label: "It was not carried out: give up",
    hint: "The follow-up operation learns that the provider did nothing.",
    flag: "--rejected",
  },
  {
    value: "resend",
    label: "It was not carried out: send it again",
    hint: "If it was carried out after all, it may happen twice.",
    flag: "--resend",
  },
] as const;

export function ResolveDialog({ name, id, onClose }: { name: string; id: string; onClose: () => void }) {
  const form = useForm({ as: "succeeded", content: "", reason: "" });
  const { value: as, hint, flag } = choices.find(({ value }) => value === form.values.as) ?? choices[0];
  const resolve = useMutation(
    useTRPC().effects.resolve.mutationOptions({ onSuccess: onClose, onSettled: useRefresh() }),
  );
  return (
    <FormDialog
      title={`Resolve a call of ${name}`}
      description={
        <>
          Look up the request at the provider, by its key {id} or{" "}
          <NameLink href={`/state/${encodeURIComponent(`$effect/${id}`)}`}>its payload</NameLink>. This cannot be
          undone.
        </>
      }
      action="Resolve"
      form={form}
      onSend={({ content, reason }) =>
        resolve.mutateAsync({ name, id, as, reason, ...(as === "succeeded" && { content }) })
      }
      onClose={onClose}
      after={<CommandLine command={`npx redoubt effect resolve ${shellWord(name)} ${id} --reason TEXT ${flag}`} />}
    >
      <SelectField label="Outcome" hint={hint} options={choices} {...form.field("as")} />
      {as === "succeeded" && (
        <TextArea
          label="Response"
          hint="The provider’s JSON. The fields that the application reads are enough."
          rows={5}
          {...form.field("content")}
          spellCheck={false}
        />
      )}
      <ReasonField form={form} />
    </FormDialog>
  );
}
