"use client";
/** Invites a user or resets a password. Both create a link that is shown once. */
import { useMutation } from "@tanstack/react-query";
import { useState } from "react";
import { problemOf } from "@/live/problem";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { PasswordLink } from "@/live/types";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { SelectField, TextField } from "@/ui/field";
import { DurationField, durationWord, msOf } from "@/ui/forms/duration-field";
import { CommandLine, CopyButton } from "@/ui/hash";
import { Time } from "@/ui/time";
import { FormDialog } from "../shell/form-dialog";
import { peopleCommand, roleOf, roleOptions } from "./words";

export function InviteDialog({ onClose }: { onClose: () => void }) {
  const trpc = useTRPC();
  const [email, setEmail] = useState("");
  const [name, setName] = useState("");
  const [role, setRole] = useState(roleOf("viewer"));
  const [validity, setValidity] = useState("1d");
  const invite = useMutation(trpc.people.invite.mutationOptions(useRefresh(trpc.people.pathKey())));
  if (invite.data !== undefined) return <LinkShown made={invite.data} onClose={onClose} />;
  const address = email.trim();
  const called = address.split("@")[0] ?? "";
  const fault = invite.error === null ? undefined : problemOf(invite.error).fields.email;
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
      sending={invite}
      onSend={() => invite.mutate({ email: address, name: name.trim() || called, role, forMs: msOf(validity) })}
      onClose={onClose}
    >
      <div className="grid items-start gap-4 sm:grid-cols-2">
        <TextField
          label="E-mail"
          type="email"
          value={email}
          onChange={(event) => setEmail(event.target.value)}
          hint="Used to log in."
          error={fault}
          autoComplete="off"
          maxLength={254}
          required
        />
        <TextField
          label="Name"
          value={name}
          onChange={(event) => setName(event.target.value)}
          placeholder={called}
          autoComplete="off"
          maxLength={200}
        />
      </div>
      <SelectField
        label="Role"
        value={role}
        onChange={(event) => setRole(roleOf(event.target.value))}
        options={roleOptions}
      />
      <DurationField label="Link expires after" value={validity} onChange={setValidity} />
    </FormDialog>
  );
}

export function PasswordLinkDialog({ email, onClose }: { email: string; onClose: () => void }) {
  const trpc = useTRPC();
  const [validity, setValidity] = useState("1h");
  const link = useMutation(trpc.people.link.mutationOptions(useRefresh(trpc.people.pathKey())));
  if (link.data !== undefined) return <LinkShown made={link.data} onClose={onClose} />;
  return (
    <FormDialog
      title={`New password link for ${email}`}
      description="Setting a new password with this link revokes all their sessions. The old password works until then. Earlier links are revoked."
      action="Create link"
      after={<CommandLine command={peopleCommand("password", email, "--valid-for", durationWord(validity))} />}
      sending={link}
      onSend={() => link.mutate({ email, forMs: msOf(validity) })}
      onClose={onClose}
    >
      <DurationField label="Link expires after" value={validity} onChange={setValidity} />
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
