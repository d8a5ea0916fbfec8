"use client";
import { useRouter } from "next/navigation";
import { type FormEvent, useState } from "react";
import { authClient, authProblem } from "@/live/auth-client";
import { passwordHint } from "@/text/password";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { TextField } from "@/ui/field";
import { NewPasswordFields, newPasswordIn } from "../join/new-password";

export function PasswordForm() {
  const router = useRouter();
  const [outcome, setOutcome] = useState<{ problem: string | null } | null>(null);
  const [busy, setBusy] = useState(false);

  async function change(event: FormEvent<HTMLFormElement>) {
    event.preventDefault();
    const form = event.currentTarget;
    const fields = new FormData(form);
    const { newPassword, fault } = newPasswordIn(fields);
    if (fault !== null) return setOutcome({ problem: fault });
    setBusy(true);
    const currentPassword = String(fields.get("current"));
    const problem = await authProblem(
      authClient.changePassword({ currentPassword, newPassword, revokeOtherSessions: true }),
    );
    setBusy(false);
    setOutcome({ problem });
    if (problem !== null) return;
    form.reset();
    router.refresh();
  }

  return (
    <form onSubmit={(event) => void change(event)} className="flex flex-col gap-4">
      {outcome !== null && (
        <Banner
          tone={outcome.problem === null ? "good" : "bad"}
          title={outcome.problem ?? "Your password has been changed and your other sessions revoked."}
          urgent={outcome.problem !== null}
        />
      )}
      <TextField label="Current password" name="current" type="password" autoComplete="current-password" required />
      <NewPasswordFields />
      <div className="flex items-center justify-between gap-3">
        <span className="text-ink-faint text-xs">{passwordHint} Revokes your other sessions.</span>
        <Button type="submit" disabled={busy}>
          Change password
        </Button>
      </div>
    </form>
  );
}
