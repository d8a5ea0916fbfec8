"use client";
/** The dialogs in which an administrator changes an existing user's access. */
import { shellWord } from "@redoubt/shared";
import { useMutation } from "@tanstack/react-query";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { Person } from "@/live/types";
import { SelectField } from "@/ui/field";
import { ReasonField } from "@/ui/forms/fields";
import { FormDialog, type FormDialogProps } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";
import { useOwnName } from "../shell/use-permission";
import { EndingGrants } from "./ending-grants";
import { type HandOver, HandOverFields } from "./hand-over-fields";
import { peopleCommand, roleOptions } from "./words";

interface AccessDialogProps {
  person: Person;
  onClose: () => void;
}

type FrameProps = Omit<FormDialogProps<object>, "form"> & { command: string };

const useOptions = (onClose: () => void) => useRefresh(useTRPC().people.pathKey(), onClose);

/** It has no fields. */
function AccessDialog({ command, ...dialog }: FrameProps) {
  return <FormDialog {...dialog} form={useForm<object>({})} after={<CommandLine command={command} />} />;
}

export function RoleDialog({ person: { email, role: before }, onClose }: AccessDialogProps) {
  const setRole = useMutation(useTRPC().people.setRole.mutationOptions(useOptions(onClose)));
  const form = useForm({ role: before });
  const { role } = form.values;
  return (
    <FormDialog
      title={`Role of ${email}`}
      description="Their sessions are revoked, and they log in again with the new role."
      action="Change role"
      after={<CommandLine command={peopleCommand("role", email, role)} />}
      form={form}
      onSend={() => setRole.mutateAsync({ email, role })}
      onClose={onClose}
    >
      <SelectField label="Role" {...form.field("role")} options={roleOptions} />
      <EndingGrants email={email} newRole={role} />
    </FormDialog>
  );
}

export function DisableDialog({ person: { email }, onClose }: AccessDialogProps) {
  const disable = useMutation(useTRPC().people.disable.mutationOptions(useOptions(onClose)));
  const form = useForm({ handOver: { to: useOwnName() ?? "", subscriptionIds: [] } as HandOver, reason: "" });
  const { handOver } = form.values;
  const commands = [
    ...handOver.subscriptionIds.map((id) => `npx redoubt alert subscription hand-over ${id} ${shellWord(handOver.to)}`),
    peopleCommand("disable", email, "--reason", "…"),
  ];
  return (
    <FormDialog
      title={`Disable ${email}`}
      description="Their sessions are revoked, and they cannot log in until the account is enabled again. Their audit entries are kept."
      action="Disable"
      look="danger"
      after={<CommandLine command={commands.join(" && ")} />}
      form={form}
      onSend={({ reason }) =>
        disable.mutateAsync({ email, reason, ...(handOver.subscriptionIds.length > 0 && { handOver }) })
      }
      onClose={onClose}
    >
      <EndingGrants email={email} newRole={null} />
      <HandOverFields email={email} value={handOver} onChange={(value) => form.setValue("handOver", value)} />
      <ReasonField form={form} />
    </FormDialog>
  );
}

export function EnableDialog({ person: { email }, onClose }: AccessDialogProps) {
  const enable = useMutation(useTRPC().people.enable.mutationOptions(useOptions(onClose)));
  return (
    <AccessDialog
      title={`Enable ${email}`}
      description="They can log in again with the password and second factor they had, and their alert subscriptions resume."
      action="Enable"
      command={peopleCommand("enable", email)}
      onSend={() => enable.mutateAsync({ email })}
      onClose={onClose}
    />
  );
}

export function SecondFactorDialog({ person: { email }, onClose }: AccessDialogProps) {
  const remove = useMutation(useTRPC().people.removeSecondFactor.mutationOptions(useOptions(onClose)));
  return (
    <AccessDialog
      title={`Reset the second factor of ${email}`}
      description="For a user who has lost their device and recovery codes. They log in with their password alone until they set up a new second factor."
      action="Reset"
      look="danger"
      command={peopleCommand("reset-second-factor", email)}
      onSend={() => remove.mutateAsync({ email })}
      onClose={onClose}
    />
  );
}

export function LogOutDialog({ person: { email, sessions }, onClose }: AccessDialogProps) {
  const end = useMutation(useTRPC().people.endSessions.mutationOptions(useOptions(onClose)));
  return (
    <AccessDialog
      title={`Log out ${email}`}
      description={`Revokes ${sessions.length === 1 ? "their session" : `all their ${sessions.length} sessions`}. They can log in again.`}
      action="Log out"
      command={peopleCommand("log-out", email)}
      onSend={() => end.mutateAsync({ email })}
      onClose={onClose}
    />
  );
}
