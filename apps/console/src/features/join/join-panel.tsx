"use client";
/**
 * The page that an invitation or reset link opens, where users choose a password. Their token is in the URL fragment.
 */
import { useState } from "react";
import { authCall, authClient } from "@/live/auth-client";
import { passwordHint } from "@/text/password";
import { buttonClasses } from "@/ui/button";
import { SubmitButton } from "@/ui/forms/form";
import { FrontForm, FrontPage, useFrontForm } from "../login/front-page";
import { type NewPassword, NewPasswordFields } from "./new-password";

export function JoinPanel() {
  const [isDone, setDone] = useState(false);
  const form = useFrontForm<NewPassword>();

  async function choose({ newPassword }: NewPassword) {
    await authCall(authClient.resetPassword({ newPassword, token: window.location.hash.slice(1) }));
    setDone(true);
  }

  return (
    <FrontPage>
      {isDone ? (
        <div className="w-full max-w-[340px]">
          <h1 className="font-semibold text-xl tracking-tight">Your password is set</h1>
          <p className="mt-1 mb-6 text-ink-soft">Log in with your e-mail address and the password you chose.</p>
          <a href="/login" className={buttonClasses("primary", "md", "w-full")}>
            Log in
          </a>
        </div>
      ) : (
        <FrontForm title="Choose your password" sentence={passwordHint} form={form} onSend={choose}>
          <NewPasswordFields form={form} />
          <SubmitButton className="mt-1 w-full">Set the password</SubmitButton>
        </FrontForm>
      )}
    </FrontPage>
  );
}
