"use client";
/** The dialogs in which an administrator changes an existing user's access. */
import { useMutation } from "@tanstack/react-query";
import { useState } from "react";
import { useTRPC } from "@/live/trpc";
import type { Person } from "@/live/types";
import { SelectField } from "@/ui/field";
import { ReasonField, useReason } from "../shell/reason-field";
import { OrderFrame, useRefreshPeople } from "./order-frame";
import { peopleCommand, roleOf, roleOptions } from "./words";

interface AccessDialogProps {
  person: Person;
  onClose: () => void;
}

const useOptions = (onClose: () => void) => ({ onSuccess: onClose, onSettled: useRefreshPeople() });

export function RoleDialog({ person: { email, role: before }, onClose }: AccessDialogProps) {
  const setRole = useMutation(useTRPC().people.setRole.mutationOptions(useOptions(onClose)));
  const [role, choose] = useState(before);
  return (
    <OrderFrame
      title={`Role of ${email}`}
      description="Their sessions are revoked, and they log in again with the new role."
      button="Change role"
      command={peopleCommand("role", email, role)}
      order={setRole}
      onSubmit={() => setRole.mutate({ email, role })}
      onClose={onClose}
    >
      <SelectField
        label="Role"
        value={role}
        onChange={(event) => choose(roleOf(event.target.value))}
        options={roleOptions}
      />
    </OrderFrame>
  );
}

export function DisableDialog({ person: { email }, onClose }: AccessDialogProps) {
  const disable = useMutation(useTRPC().people.disable.mutationOptions(useOptions(onClose)));
  const reason = useReason();
  return (
    <OrderFrame
      title={`Disable ${email}`}
      description="Their sessions are revoked, and they cannot log in until the account is enabled again. Their audit entries are kept."
      button="Disable"
      isDanger
      command={peopleCommand("disable", email, "--reason", "…")}
      order={disable}
      onSubmit={() => reason.isGiven() && disable.mutate({ email, reason: reason.text })}
      onClose={onClose}
    >
      <ReasonField reason={reason} />
    </OrderFrame>
  );
}

export function EnableDialog({ person: { email }, onClose }: AccessDialogProps) {
  const enable = useMutation(useTRPC().people.enable.mutationOptions(useOptions(onClose)));
  return (
    <OrderFrame
      title={`Enable ${email}`}
      description="They can log in again with the password and second factor they had."
      button="Enable"
      command={peopleCommand("enable", email)}
      order={enable}
      onSubmit={() => enable.mutate({ email })}
      onClose={onClose}
    />
  );
}

export function SecondFactorDialog({ person: { email }, onClose }: AccessDialogProps) {
  const remove = useMutation(useTRPC().people.removeSecondFactor.mutationOptions(useOptions(onClose)));
  return (
    <OrderFrame
      title={`Reset the second factor of ${email}`}
      description="For a user who has lost their device and recovery codes. They log in with their password alone until they set up a new second factor."
      button="Reset"
      isDanger
      command={peopleCommand("reset-second-factor", email)}
      order={remove}
      onSubmit={() => remove.mutate({ email })}
      onClose={onClose}
    />
  );
}

export function LogOutDialog({ person: { email, sessions }, onClose }: AccessDialogProps) {
  const end = useMutation(useTRPC().people.endSessions.mutationOptions(useOptions(onClose)));
  return (
    <OrderFrame
      title={`Log out ${email}`}
      description={`Revokes ${sessions.length === 1 ? "their session" : `all their ${sessions.length} sessions`}. They can log in again.`}
      button="Log out"
      command={peopleCommand("log-out", email)}
      order={end}
      onSubmit={() => end.mutate({ email })}
      onClose={onClose}
    />
  );
}
