"use client";
/** The second login step, after a correct password: a one-time code, a recovery code or a passkey. */
import { useState } from "react";
import { authClient, authSentence, passkeyProblem } from "@/live/auth-client";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { TextField } from "@/ui/field";
import { FrontForm } from "./front-page";

/** Errors that end the whole login attempt, not just this code. */
const isOver = (code: string | undefined): boolean =>
  code === "INVALID_TWO_FACTOR_COOKIE" || code === "TOO_MANY_ATTEMPTS_REQUEST_NEW_CODE";

export interface SecondStepProps {
  /** Whether the user has an authenticator app; otherwise there are only passkeys. */
  hasApp: boolean;
  onDone: () => void;
  onStartAgain: (problem: string | null) => void;
}

export function SecondStep({ hasApp, onDone, onStartAgain }: SecondStepProps) {
  const [usesRecovery, setRecovery] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  const [busy, setBusy] = useState(false);

  async function verify(fields: FormData) {
    const code = String(fields.get("code")).replace(/\s/g, "");
    setBusy(true);
    setProblem(null);
    const call = usesRecovery
      ? authClient.twoFactor.verifyBackupCode({ code })
      : authClient.twoFactor.verifyTotp({ code });
    const { error } = await call.catch(() => ({ error: { status: 0, code: undefined } }));
    if (error === null) return onDone();
    setBusy(false);
    if (isOver(error.code)) onStartAgain(authSentence(error));
    else setProblem(authSentence(error));
  }

  async function byPasskey() {
    setBusy(true);
    const found = await passkeyProblem();
    if (found === null) return onDone();
    setBusy(false);
    setProblem(found);
  }

  if (!hasApp)
    return (
      <FrontForm title="Second factor" sentence="Confirm the log-in with your passkey." onSubmit={byPasskey}>
        {problem !== null && <Banner tone="bad" title={problem} urgent />}
        <Button type="submit" look="primary" disabled={busy} className="w-full" autoFocus>
          Use a passkey
        </Button>
        <Button look="ghost" size="sm" onClick={() => onStartAgain(null)}>
          Start again
        </Button>
      </FrontForm>
    );
  return (
    <FrontForm
      title="Second factor"
      sentence={
        usesRecovery
          ? "Enter one of your recovery codes. Each works once."
          : "Enter the six-digit code from your authenticator app."
      }
      onSubmit={verify}
    >
      {problem !== null && <Banner tone="bad" title={problem} urgent />}
      <TextField
        key={String(usesRecovery)}
        label={usesRecovery ? "Recovery code" : "Code"}
        name="code"
        inputMode={usesRecovery ? "text" : "numeric"}
        autoComplete={usesRecovery ? "off" : "one-time-code"}
        required
        autoFocus
      />
      <Button type="submit" look="primary" disabled={busy} className="mt-1 w-full">
        {busy ? "Checking…" : "Continue"}
      </Button>
      <div className="flex flex-wrap justify-between gap-2">
        <Button look="ghost" size="sm" className="-ml-2.5" onClick={() => setRecovery(!usesRecovery)}>
          {usesRecovery ? "Use the app" : "Use a recovery code"}
        </Button>
        <Button look="ghost" size="sm" onClick={() => void byPasskey()}>
          Use a passkey
        </Button>
        <Button look="ghost" size="sm" className="-mr-2.5" onClick={() => onStartAgain(null)}>
          Start again
        </Button>
      </div>
    </FrontForm>
  );
}
