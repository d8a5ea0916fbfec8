/** A password typed twice. */
import { TextField } from "@/ui/field";
import type { FormState } from "@/ui/forms/use-form";

export interface NewPassword {
  newPassword: string;
  again: string;
}

export function NewPasswordFields({ form }: { form: Pick<FormState<NewPassword>, "field" | "values"> }) {
  const check = (text: string) => (text === form.values.newPassword ? undefined : "The passwords do not match.");
  const field = { type: "password", autoComplete: "new-password" };
  return (
    <>
      <TextField label="New password" {...field} {...form.field("newPassword", { required: true })} />
      <TextField label="Confirm password" {...field} {...form.field("again", { required: true, check })} />
    </>
  );
}
