"use client";
import { useState } from "react";
import { authCall, authClient } from "@/live/auth-client";
import { Banner } from "@/ui/banner";
import { buttonClasses } from "@/ui/button";
import { TextField } from "@/ui/field";
import { SubmitButton } from "@/ui/forms/form";
import { FrontForm, FrontPage, useFrontForm } from "./front-page";
import { PasskeyButton } from "./passkey-button";
import { SecondStep } from "./second-step";

export interface LoginPanelProps {
  /** Where to go afterwards. */
  page: string;
  hasSingleSignOn: boolean;
  /** The single sign-on error code; "" if there is none. */
  signOnProblem: string;
}

const signOnSentences: Readonly<Record<string, string>> = {
  provider: "Single sign-on failed. An administrator can find the cause in the audit log.",
  refused: "Your identity provider denied access.",
  late: "The log-in timed out or was started in another browser. Try again.",
  unverified: "Your identity provider did not supply a verified e-mail address. Ask its administrator.",
  uninvited: "You have not been invited to this console. Ask an administrator.",
  revoked: "This cluster was restored from a backup. Ask an administrator to enable your account.",
  disabled: "Your account is disabled. Ask an administrator.",
};

export function LoginPanel({ page, hasSingleSignOn, signOnProblem }: LoginPanelProps) {
  const [problem, setProblem] = useState<string | null>(signOnSentences[signOnProblem] ?? null);
  /** The available second factors, once the password is accepted. */
  const [factors, setFactors] = useState<readonly string[] | null>(null);
  const form = useFrontForm<{ email: string; password: string }>();

  // A full load, so that the page is rendered with the new session. The form stays busy until then.
  const enter = () => new Promise<never>(() => window.location.assign(page));

  async function logIn({ email, password }: typeof form.values) {
    setProblem(null);
    const answer = await authCall(authClient.signIn.email({ email: email.trim(), password }));
    if (!("twoFactorRedirect" in answer)) return enter();
    form.setValue("password", "");
    setFactors((answer as { twoFactorMethods?: string[] }).twoFactorMethods ?? []);
  }

  function startAgain(sentence: string | null) {
    setFactors(null);
    setProblem(sentence);
  }

  return (
    <FrontPage>
      {factors !== null ? (
        <SecondStep hasApp={factors.includes("totp")} onDone={enter} onStartAgain={startAgain} />
      ) : (
        <FrontForm title="Log in to the console" sentence="Monitor and manage your cluster." form={form} onSend={logIn}>
          {problem !== null && <Banner tone="bad" title={problem} urgent />}
          <TextField
            label="E-mail"
            type="email"
            autoComplete="username"
            autoFocus
            {...form.field("email", { required: true })}
          />
          <TextField
            label="Password"
            type="password"
            autoComplete="current-password"
            {...form.field("password", { required: true })}
          />
          <SubmitButton className="mt-1 w-full">{form.formState.isSubmitting ? "Logging in…" : "Log in"}</SubmitButton>
          <PasskeyButton form={form} onDone={enter} className="w-full" />
          {hasSingleSignOn && (
            <a
              href={`/api/auth/single-sign-on/begin?page=${encodeURIComponent(page)}`}
              className={buttonClasses("secondary", "md", "w-full")}
            >
              Use single sign-on
            </a>
          )}
        </FrontForm>
      )}
    </FrontPage>
  );
}
