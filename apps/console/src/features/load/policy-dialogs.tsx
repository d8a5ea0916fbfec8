"use client";
/** Set or remove the weight and rate limit of a caller, a class or an operation. */
import {
  type CallerClass,
  CLASS_WEIGHTS,
  callerClasses,
  describeLoadPolicy,
  durationText,
  type LoadPolicy,
  type LoadScope,
  loadScopes,
  shellWord,
} from "@redoubt/shared";
import { useMutation, useQuery } from "@tanstack/react-query";
import { useBackgroundRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import { inert } from "@/text/inert";
import { SelectField, TextField } from "@/ui/field";
import { DurationField, durationWord, secondsOf } from "@/ui/forms/fields";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";

interface PolicyDialogProps {
  policy: LoadPolicy;
  onClose: () => void;
}

const hints: Record<LoadScope, string> = {
  caller: "The name of a client, user:ID or anonymous:ADDRESS.",
  class: `One of ${callerClasses.join(", ")}.`,
  operation: "As in the application's contract.",
};

const useOptions = (onSuccess: () => void) => useBackgroundRefresh(useTRPC().load.pathKey(), onSuccess);

export function PolicyDialog({ policy, onClose }: PolicyDialogProps) {
  const set = useMutation(useTRPC().load.set.mutationOptions(useOptions(onClose)));
  const form = useForm({
    scope: policy.scope,
    name: policy.name,
    weight: String(policy.weight ?? ""),
    limit: String(policy.rate?.limit ?? ""),
    seconds: durationText(1_000 * (policy.rate?.seconds ?? 1)),
  });
  const { scope, ...typed } = form.values;
  const name = typed.name.trim();
  const weight = typed.weight.trim() === "" ? undefined : Number(typed.weight);
  const rate =
    typed.limit.trim() === "" ? undefined : { limit: Number(typed.limit), seconds: secondsOf(typed.seconds) };
  const usual = scope === "class" && Object.hasOwn(CLASS_WEIGHTS, name) ? CLASS_WEIGHTS[name as CallerClass] : 1;
  const existing = useQuery(useTRPC().load.show.queryOptions()).data?.policies.find(
    (each) => each.scope === scope && each.name === name,
  );
  const flags = `${weight === undefined ? "" : ` --weight ${weight}`}${rate ? ` --rate ${rate.limit}/${durationWord(typed.seconds)}` : ""}`;
  return (
    <FormDialog
      title="Set a weight or a rate limit"
      description="A weight matters only while the cluster is busy. A rate limit always applies."
      action="Save"
      form={form}
      onSend={() => set.mutateAsync({ scope, name, weight, rate })}
      onClose={onClose}
      after={
        <CommandLine command={`npx redoubt load set ${scope} ${name === "" ? "NAME" : shellWord(name)}${flags}`} />
      }
    >
      <SelectField
        label="Applies to"
        options={loadScopes.map((value) => ({ value, label: value }))}
        {...form.field("scope")}
      />
      <TextField label="Name" hint={hints[scope]} autoComplete="off" {...form.field("name", { required: true })} />
      <TextField
        label="Weight"
        hint={`Twice the weight gives twice the share. The default is ${usual}.`}
        inputMode="decimal"
        autoComplete="off"
        {...form.field("weight")}
      />
      <div className="grid grid-cols-2 items-start gap-3">
        <TextField
          label="Requests at most"
          hint="More get 429. Empty for no limit."
          inputMode="numeric"
          autoComplete="off"
          {...form.field("limit")}
        />
        <DurationField label="Within" hint="Such as 1s, 10m or 1h." form={form} name="seconds" />
      </div>
      {existing && <p className="text-ink-soft">This replaces: {describeLoadPolicy(existing)}.</p>}
    </FormDialog>
  );
}

export function RemovePolicyDialog({ policy, onClose }: PolicyDialogProps) {
  const remove = useMutation(useTRPC().load.remove.mutationOptions(useOptions(onClose)));
  const { scope, name } = policy;
  return (
    <FormDialog
      title={`Remove the setting of ${inert(name)}`}
      description="It gets the default weight and no rate limit."
      action="Remove"
      form={useForm({})}
      onSend={() => remove.mutateAsync({ scope, name })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt load remove ${scope} ${shellWord(name)}`} />}
    >
      <p>Now: {describeLoadPolicy(policy)}.</p>
    </FormDialog>
  );
}
