"use client";
import { useState } from "react";
import { authClient, authSentence, passkeyProblem } from "@/live/auth-client";
import { Banner } from "@/ui/banner";
import { Button, buttonClasses } from "@/ui/button";
import { TextField } from "@/ui/field";
import { FrontForm, FrontPage } from "./front-page";
import { SecondStep } from "./second-step";

/** Says what to do, never whether the address exists. */
function sentenceFor(error: Parameters<typeof authSentence>[0]): string {
  const { status } = error;
  if (status === 401) return "E-mail address or password is wrong.";
  if (status === 0 || status >= 500) return "Log-in is not possible at the moment; the cluster itself is not affected.";
  return authSentence(error);
}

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
  disabled: "Your account is disabled. Ask an administrator.",
};

export function LoginPanel({ page, hasSingleSignOn, signOnProblem }: LoginPanelProps) {
  const [problem, setProblem] = useState<string | null>(signOnSentences[signOnProblem] ?? null);
  const [busy, setBusy] = useState(false);
  /** The available second factors, once the password is accepted. */
  const [factors, setFactors] = useState<readonly string[] | null>(null);
  // A full load, so that the page is rendered with the new session.
  const enter = () => window.location.assign(page);

  async function logIn(fields: FormData) {
    setBusy(true);
    setProblem(null);
    const { data, error } = await authClient.signIn
      .email({ email: String(fields.get("email")), password: String(fields.get("password")) })
      .catch(() => ({ data: null, error: { status: 0 } }));
    if (error !== null) {
      setBusy(false);
      setProblem(sentenceFor(error));
    } else if (data !== null && "twoFactorRedirect" in data)
      setFactors((data as { twoFactorMethods?: string[] }).twoFactorMethods ?? []);
    else enter();
  }

  async function byPasskey() {
    setBusy(true);
    const found = await passkeyProblem();
    if (found === null) return enter();
    setBusy(false);
    setProblem(found);
  }

  function startAgain(sentence: string | null) {
    setFactors(null);
    setBusy(false);
    setProblem(sentence);
  }

  return (
    <FrontPage>
      {factors !== null ? (
        <SecondStep hasApp={factors.includes("totp")} onDone={enter} onStartAgain={startAgain} />
      ) : (
        <FrontForm title="Log in to the console" sentence="Monitor and manage your cluster." onSubmit={logIn}>
          {problem !== null && <Banner tone="bad" title={problem} urgent />}
          <TextField label="E-mail" name="email" type="email" autoComplete="username" required autoFocus />
          <TextField label="Password" name="password" type="password" autoComplete="current-password" required />
          <Button type="submit" look="primary" disabled={busy} className="mt-1 w-full">
            {busy ? "Logging in…" : "Log in"}
          </Button>
          <Button disabled={busy} className="w-full" onClick={() => void byPasskey()}>
            Use a passkey
          </Button>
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
