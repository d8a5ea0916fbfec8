"use client";
/** Invites a user or resets a password. Both create a link that is shown once. */
import { useMutation } from "@tanstack/react-query";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { PasswordLink } from "@/live/types";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { SelectField, TextField } from "@/ui/field";
import { DurationField, durationWord, msOf } from "@/ui/forms/fields";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine, CopyButton } from "@/ui/hash";
import { Time } from "@/ui/time";
import { peopleCommand, roleOf, roleOptions } from "./words";

export function InviteDialog({ onClose }: { onClose: () => void }) {
  const trpc = useTRPC();
  const form = useForm({ email: "", name: "", role: roleOf("viewer"), forMs: "1d" });
  const { email, name, role, forMs: validity } = form.values;
  const invite = useMutation(trpc.people.invite.mutationOptions(useRefresh(trpc.people.pathKey())));
  if (invite.data !== undefined) return <LinkShown made={invite.data} onClose={onClose} />;
  const address = email.trim();
  const called = address.split("@")[0] ?? "";

  return (
    <FormDialog
      title="Invite a user"
      description="Creates a link with which the user sets a password. Send it to them yourself; the cluster sends nothing."
      action="Create link"
      after={
        <CommandLine
          command={peopleCommand("invite", address || "ADDRESS", "--role", role, "--valid-for", durationWord(validity))}
        />
      }
      form={form}
      onSend={() => invite.mutateAsync({ email: address, name: name.trim() || called, role, forMs: msOf(validity) })}
      onClose={onClose}
    >
      <div className="grid items-start gap-4 sm:grid-cols-2">
        <TextField
          label="E-mail"
          type="email"
          hint="Used to log in."
          autoComplete="off"
          maxLength={254}
          {...form.field("email", { required: true })}
        />
        <TextField label="Name" {...form.field("name")} placeholder={called} autoComplete="off" maxLength={200} />
      </div>
      <SelectField label="Role" {...form.field("role")} options={roleOptions} />
      <DurationField label="Link expires after" form={form} name="forMs" />
    </FormDialog>
  );
}

export function PasswordLinkDialog({ email, onClose }: { email: string; onClose: () => void }) {
  const trpc = useTRPC();
  const form = useForm({ forMs: "1h" });
  const validity = form.values.forMs;
  const link = useMutation(trpc.people.link.mutationOptions(useRefresh(trpc.people.pathKey())));
  if (link.data !== undefined) return <LinkShown made={link.data} onClose={onClose} />;
  return (
    <FormDialog
      title={`New password link for ${email}`}
      description="Setting a new password with this link revokes all their sessions. The old password works until then. Earlier links are revoked."
      action="Create link"
      after={<CommandLine command={peopleCommand("password", email, "--valid-for", durationWord(validity))} />}
      form={form}
      onSend={() => link.mutateAsync({ email, forMs: msOf(validity) })}
      onClose={onClose}
    >
      <DurationField label="Link expires after" form={form} name="forMs" />
    </FormDialog>
  );
}

function LinkShown({ made: { email, link, until }, onClose }: { made: PasswordLink; onClose: () => void }) {
  return (
    <Dialog
      open
      onOpenChange={(open) => !open && onClose()}
      title={`Link for ${email}`}
      description={
        <>
          This link is shown only once and expires at <Time iso={until} />. Anyone who opens it can log in as {email},
          so send it only to them.
        </>
      }
    >
      <div className="flex items-start gap-1 rounded-md border border-line bg-sunken py-1.5 pr-1 pl-2.5">
        <code className="min-w-0 flex-1 break-all font-mono text-xs">{link}</code>
        <CopyButton text={link} label="Copy link" />
      </div>
      <div className="mt-4 flex justify-end">
        <Button look="primary" onClick={onClose}>
          Done
        </Button>
      </div>
    </Dialog>
  );
}
