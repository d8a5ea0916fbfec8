"use client";
import { shellWord } from "@redoubt/shared";
import { useMutation } from "@tanstack/react-query";
import { useBackgroundRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import { SelectField, TextField } from "@/ui/field";
import { DurationField, durationWord, secondsOf } from "@/ui/forms/fields";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";
import { SecretDialog } from "../shell/secret-dialog";

const roles = [
  { value: "viewer", label: "viewer", hint: "Reads status and metadata." },
  {
    value: "operator",
    label: "operator",
    hint: "Also reads logs, acknowledges incidents, silences alerts and rejuvenates.",
  },
  { value: "reviewer", label: "reviewer", hint: "Reads payloads and decides on quarantined requests." },
  { value: "auditor", label: "auditor", hint: "Reads status, metadata and the audit log." },
  { value: "admin", label: "admin", hint: "Does what an administrator does, except managing tokens and users." },
] as const;

const useOptions = (onSuccess?: () => void) => useBackgroundRefresh(useTRPC().tokens.pathKey(), onSuccess);

export function CreateTokenDialog({ onClose }: { onClose: () => void }) {
  const create = useMutation(useTRPC().tokens.create.mutationOptions(useOptions()));
  const form = useForm({ name: "", role: "viewer", lifetimeSeconds: "90d" });
  const [name, lifetime] = [form.values.name.trim(), form.values.lifetimeSeconds.trim()];
  const role = roles.find(({ value }) => value === form.values.role) ?? roles[0];
  if (create.data)
    return (
      <SecretDialog title={`Token ${create.data.name}`} kind="token" secret={create.data.token} onClose={onClose}>
        <CommandLine
          command={`curl -H "authorization: Bearer $TOKEN" ${window.location.origin}/api/trpc/cluster.status`}
        />
      </SecretDialog>
    );
  const expires = lifetime === "never" ? lifetime : durationWord(lifetime);
  return (
    <FormDialog
      title="Create an API token"
      description="Changes made with the token appear in the audit log under its name."
      action="Create token"
      form={form}
      onSend={() =>
        create.mutateAsync({
          name,
          role: role.value,
          lifetimeSeconds: lifetime === "never" ? null : secondsOf(lifetime),
        })
      }
      onClose={onClose}
      after={
        <CommandLine
          command={`npx redoubt token add ${name === "" ? "NAME" : shellWord(name)} --role ${role.value} --valid-for ${expires}`}
        />
      }
    >
      <TextField label="Name" autoComplete="off" {...form.field("name", { required: true })} />
      <SelectField label="Role" options={roles} hint={role.hint} {...form.field("role")} />
      <DurationField label="Expires after" endless="never" form={form} name="lifetimeSeconds" />
    </FormDialog>
  );
}

export function RevokeTokenDialog({ name, onClose }: { name: string; onClose: () => void }) {
  const revoke = useMutation(useTRPC().tokens.revoke.mutationOptions(useOptions(onClose)));
  return (
    <FormDialog
      title={`Revoke ${name}`}
      description="The token is rejected from now on, and its open connections are closed."
      action="Revoke token"
      look="danger"
      form={useForm({})}
      onSend={() => revoke.mutateAsync({ name })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt token revoke ${name}`} />}
    >
      <p>This cannot be undone.</p>
    </FormDialog>
  );
}
