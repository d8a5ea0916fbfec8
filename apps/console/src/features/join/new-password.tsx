/** A password typed twice. */
import { minPasswordLength } from "@/text/password";
import { TextField } from "@/ui/field";

export function NewPasswordFields() {
  return (
    <>
      <TextField
        label="New password"
        name="new"
        type="password"
        autoComplete="new-password"
        minLength={minPasswordLength}
        maxLength={128}
        required
      />
      <TextField label="Confirm password" name="again" type="password" autoComplete="new-password" required />
    </>
  );
}

/** `fault`: an error that the browser's own validation cannot detect. */
export function newPasswordIn(fields: FormData): { newPassword: string; fault: string | null } {
  const newPassword = String(fields.get("new"));
  const isSame = newPassword === fields.get("again");
  return { newPassword, fault: isSame ? null : "The passwords do not match." };
}
