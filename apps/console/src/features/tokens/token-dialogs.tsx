"use client";
import { shellWord } from "@redoubt/shared";
import { useMutation } from "@tanstack/react-query";
import { useState } from "react";
import { useBackgroundRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import { SelectField, TextField } from "@/ui/field";
import { DurationField, durationWord, secondsOf } from "@/ui/forms/duration-field";
import { CommandLine } from "@/ui/hash";
import { FormDialog } from "../shell/form-dialog";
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
  const [typed, setTyped] = useState("");
  const [role, setRole] = useState<(typeof roles)[number]>(roles[0]);
  const [lifetime, setLifetime] = useState("90d");
  const name = typed.trim();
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
      sending={create}
      onSend={() =>
        create.mutate({ name, role: role.value, lifetimeSeconds: lifetime === "never" ? null : secondsOf(lifetime) })
      }
      onClose={onClose}
      after={
        <CommandLine
          command={`npx redoubt token add ${name === "" ? "NAME" : shellWord(name)} --role ${role.value} --valid-for ${expires}`}
        />
      }
    >
      {(problems) => (
        <>
          <TextField
            label="Name"
            value={typed}
            onChange={({ target }) => setTyped(target.value)}
            error={problems.name}
            autoComplete="off"
            required
          />
          <SelectField
            label="Role"
            options={roles}
            hint={role.hint}
            value={role.value}
            onChange={({ target }) => setRole(roles[target.selectedIndex] ?? roles[0])}
          />
          <DurationField
            label="Expires after"
            endless="never"
            value={lifetime}
            onChange={setLifetime}
            error={problems.lifetimeSeconds}
          />
        </>
      )}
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
      sending={revoke}
      onSend={() => revoke.mutate({ name })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt token revoke ${name}`} />}
    >
      <p>This cannot be undone.</p>
    </FormDialog>
  );
}
