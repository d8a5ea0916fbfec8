"use client";
/** The second login step, after a correct password: a one-time code, a recovery code or a passkey. */
import { useState } from "react";
import { AuthProblem, authCall, authClient } from "@/live/auth-client";
import { Button } from "@/ui/button";
import { TextField } from "@/ui/field";
import { SubmitButton } from "@/ui/forms/form";
import { useForm } from "@/ui/forms/use-form";
import { FrontForm } from "./front-page";
import { PasskeyButton } from "./passkey-button";

/** Errors that end the whole login attempt, not just this code. */
const isOver = (code: string | undefined): boolean =>
  code === "INVALID_TWO_FACTOR_COOKIE" || code === "TOO_MANY_ATTEMPTS_REQUEST_NEW_CODE";

export interface SecondStepProps {
  /** Whether the user has an authenticator app; otherwise there are only passkeys. */
  hasApp: boolean;
  onDone: () => Promise<void>;
  onStartAgain: (problem: string | null) => void;
}

export function SecondStep({ hasApp, onDone, onStartAgain }: SecondStepProps) {
  const [usesRecovery, setRecovery] = useState(false);
  const form = useForm({ code: "" });

  async function verify(values: typeof form.values) {
    const code = values.code.replace(/\s/g, "");
    const { verifyBackupCode, verifyTotp } = authClient.twoFactor;
    try {
      await authCall(usesRecovery ? verifyBackupCode({ code }) : verifyTotp({ code }));
    } catch (error) {
      if (error instanceof AuthProblem && isOver(error.code)) return onStartAgain(error.message);
      throw error;
    }
    await onDone();
  }

  function switchMethod() {
    setRecovery(!usesRecovery);
    form.reset();
  }

  if (!hasApp)
    return (
      <FrontForm
        title="Second factor"
        sentence="Confirm the log-in with your passkey."
        form={form}
        onSend={() => authCall(authClient.signIn.passkey()).then(onDone)}
      >
        <SubmitButton className="w-full" autoFocus>
          Use a passkey
        </SubmitButton>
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
      form={form}
      onSend={verify}
    >
      <TextField
        key={String(usesRecovery)}
        label={usesRecovery ? "Recovery code" : "Code"}
        inputMode={usesRecovery ? "text" : "numeric"}
        autoComplete={usesRecovery ? "off" : "one-time-code"}
        autoFocus
        {...form.field("code", { required: true })}
      />
      <SubmitButton className="mt-1 w-full">{form.formState.isSubmitting ? "Checking…" : "Continue"}</SubmitButton>
      <div className="flex flex-wrap justify-between gap-2">
        <Button look="ghost" size="sm" className="-ml-2.5" onClick={switchMethod}>
          {usesRecovery ? "Use the app" : "Use a recovery code"}
        </Button>
        <PasskeyButton look="ghost" size="sm" form={form} onDone={onDone} />
        <Button look="ghost" size="sm" className="-mr-2.5" onClick={() => onStartAgain(null)}>
          Start again
        </Button>
      </div>
    </FrontForm>
  );
}
