"use client";
/**
 * The page that an invitation or reset link opens, where users choose a password. Their token is in the URL fragment.
 */
import { useState } from "react";
import { authClient, authProblem } from "@/live/auth-client";
import { passwordHint } from "@/text/password";
import { Banner } from "@/ui/banner";
import { Button, buttonClasses } from "@/ui/button";
import { FrontForm, FrontPage } from "../login/front-page";
import { NewPasswordFields, newPasswordIn } from "./new-password";

export function JoinPanel() {
  const [problem, setProblem] = useState<string | null>(null);
  const [state, setState] = useState<"asking" | "busy" | "done">("asking");

  async function choose(fields: FormData) {
    const { newPassword, fault } = newPasswordIn(fields);
    setProblem(fault);
    if (fault !== null) return;
    setState("busy");
    const token = window.location.hash.slice(1);
    const found = await authProblem(authClient.resetPassword({ newPassword, token }));
    setProblem(found);
    setState(found === null ? "done" : "asking");
  }

  return (
    <FrontPage>
      {state === "done" ? (
        <div className="w-full max-w-[340px]">
          <h1 className="font-semibold text-xl tracking-tight">Your password is set</h1>
          <p className="mt-1 mb-6 text-ink-soft">Log in with your e-mail address and the password you chose.</p>
          <a href="/login" className={buttonClasses("primary", "md", "w-full")}>
            Log in
          </a>
        </div>
      ) : (
        <FrontForm title="Choose your password" sentence={passwordHint} onSubmit={choose}>
          {problem !== null && <Banner tone="bad" title={problem} urgent />}
          <NewPasswordFields />
          <Button type="submit" look="primary" disabled={state === "busy"} className="mt-1 w-full">
            {state === "busy" ? "Saving…" : "Set the password"}
          </Button>
        </FrontForm>
      )}
    </FrontPage>
  );
}
