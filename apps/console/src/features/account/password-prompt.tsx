"use client";
/** Asks for the password again before login settings are changed: an open browser alone is not enough. */
import type { FieldValues } from "react-hook-form";
import { TextField } from "@/ui/field";
import { FormDialog, type FormDialogProps } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";

type PasswordPromptProps = Omit<FormDialogProps<FieldValues>, "form" | "onSend"> & {
  readonly onSend: (password: string) => Promise<unknown>;
};

export const ownPassword = { label: "Your password", type: "password", autoComplete: "current-password" };

export function PasswordPrompt({ onSend, ...dialog }: PasswordPromptProps) {
  const form = useForm({ password: "" });
  return (
    <FormDialog {...dialog} form={form} onSend={({ password }) => onSend(password)}>
      <TextField {...ownPassword} {...form.field("password", { required: true })} />
    </FormDialog>
  );
}
