"use client";
import { useRouter } from "next/navigation";
import { useState } from "react";
import { authCall, authClient } from "@/live/auth-client";
import { passwordHint } from "@/text/password";
import { Banner } from "@/ui/banner";
import { TextField } from "@/ui/field";
import { Form, FormError, SubmitButton } from "@/ui/forms/form";
import { useForm } from "@/ui/forms/use-form";
import { NewPasswordFields } from "../join/new-password";
import { ownPassword } from "./password-prompt";

export function PasswordForm() {
  const router = useRouter();
  const form = useForm({ password: "", newPassword: "", again: "" });
  const [isChanged, setChanged] = useState(false);

  async function change({ password, newPassword }: typeof form.values) {
    setChanged(false);
    await authCall(authClient.changePassword({ currentPassword: password, newPassword, revokeOtherSessions: true }));
    setChanged(true);
    form.reset();
    router.refresh();
  }

  return (
    <Form form={form} onSend={change} className="flex flex-col gap-4">
      {isChanged && <Banner tone="good" title="Your password has been changed and your other sessions revoked." />}
      <FormError />
      <TextField {...ownPassword} label="Current password" {...form.field("password", { required: true })} />
      <NewPasswordFields form={form} />
      <div className="flex items-center justify-between gap-3">
        <span className="text-ink-faint text-xs">{passwordHint} Revokes your other sessions.</span>
        <SubmitButton look="secondary">Change password</SubmitButton>
      </div>
    </Form>
  );
}
