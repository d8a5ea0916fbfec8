"use client";
/** Add a client, rotate its key, revoke it. `gcTime: 0` keeps a new key out of the cache once its dialog closes. */
import { shellWord } from "@redoubt/shared";
import { useMutation } from "@tanstack/react-query";

import { useBackgroundRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import { TextField } from "@/ui/field";
import { DurationField, durationWord, msOf, secondsOf, wordsOf } from "@/ui/forms/fields";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";

import { SecretDialog } from "../shell/secret-dialog";

const useOptions = (onSuccess?: () => void) => useBackgroundRefresh(useTRPC().clients.pathKey(), onSuccess);

export function AddClientDialog({ onClose }: { onClose: () => void }) {
  const add = useMutation(useTRPC().clients.add.mutationOptions(useOptions()));
  const form = useForm({ client: "", roles: "" });
  const client = form.values.client.trim();
  const roles = wordsOf(form.values.roles);
  if (add.data)
    return <SecretDialog title={`Key of ${add.data.client}`} kind="key" secret={add.data.key} onClose={onClose} />;
  const command = [
    `npx redoubt client add ${client === "" ? "NAME" : shellWord(client)}`,
    ...roles.map((role) => `--role ${shellWord(role)}`),
  ];
  return (
    <FormDialog
      title="Add a client"
      description="The client gets a key to send as a bearer token with each request."
      action="Add client"
      form={form}
      onSend={() => add.mutateAsync({ client, roles })}
      onClose={onClose}
      after={<CommandLine command={command.join(" ")} />}
    >
      <TextField label="Name" autoComplete="off" {...form.field("client", { required: true })} />
      <TextField
        label="Roles"
        hint="Optional, separated by commas. The application's contract defines what each role may call."
        autoComplete="off"
        {...form.field("roles")}
      />
    </FormDialog>
  );
}

interface ClientDialogProps {
  client: string;
  onClose: () => void;
}

export function RotateKeyDialog({ client, onClose }: ClientDialogProps) {
  const rotate = useMutation(useTRPC().clients.rotate.mutationOptions(useOptions()));
  const form = useForm({ keepSeconds: "0" });
  const keep = form.values.keepSeconds;
  if (rotate.data)
    return <SecretDialog title={`Key of ${client}`} kind="key" secret={rotate.data.key} onClose={onClose} />;
  return (
    <FormDialog
      title={`Rotate the key of ${client}`}
      description="The client gets a new key, and a key from an earlier rotation stops working. If the current key has leaked, reject it immediately."
      action="Rotate key"
      form={form}
      onSend={() => rotate.mutateAsync({ client, keepSeconds: secondsOf(keep) })}
      onClose={onClose}
      after={
        <CommandLine
          command={`npx redoubt client rotate ${client}${msOf(keep) === 0 ? "" : ` --keep ${durationWord(keep)}`}`}
        />
      }
    >
      <DurationField
        label="Accept the current key for"
        hint="Such as 6h or 7d. With 0, it is rejected immediately."
        form={form}
        name="keepSeconds"
      />
    </FormDialog>
  );
}

export function RevokeClientDialog({ client, onClose }: ClientDialogProps) {
  const revoke = useMutation(useTRPC().clients.revoke.mutationOptions(useOptions(onClose)));
  const form = useForm({ typed: "" });

  return (
    <FormDialog
      title={`Revoke ${client}`}
      description="All keys of this client are rejected from now on. This cannot be undone, and the name cannot be reused."
      action="Revoke client"
      look="danger"
      disabledReason={form.values.typed.trim() !== client && "Type the client's name first."}
      form={form}
      onSend={() => revoke.mutateAsync({ client })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt client revoke ${client}`} />}
    >
      <TextField label={`Type ${client} to confirm`} autoComplete="off" {...form.field("typed")} />
    </FormDialog>
  );
}
