"use client";
/**
 * Second-factor setup: the password, then the QR code and recovery codes, then a first code, which alone enables it.
 */
import { useState } from "react";
import { authCall, authClient } from "@/live/auth-client";
import { TextField } from "@/ui/field";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CopyButton } from "@/ui/hash";
import { PasswordPrompt } from "./password-prompt";
import { QrCode } from "./qr-code";
import { RecoveryCodes } from "./recovery-codes";
import { useDone } from "./use-done";

interface Offer {
  readonly totpURI: string;
  readonly backupCodes: readonly string[];
}

const title = "Set up a second factor";

export function SetUpDialog({ onClose }: { onClose: () => void }) {
  const [offer, setOffer] = useState<Offer>();
  async function begin(password: string) {
    const answer = await authCall(authClient.twoFactor.enable({ password }));
    if ("totpURI" in answer) setOffer(answer);
  }
  if (offer) return <FirstCode offer={offer} onClose={onClose} />;
  return (
    <PasswordPrompt
      title={title}
      description="You need an authenticator app, such as Aegis, Google Authenticator or your password manager."
      action="Continue"
      onSend={begin}
      onClose={onClose}
    />
  );
}

function FirstCode({ offer: { totpURI, backupCodes }, onClose }: { offer: Offer; onClose: () => void }) {
  const done = useDone(onClose);
  const form = useForm({ code: "" });
  const key = new URL(totpURI).searchParams.get("secret") ?? "";
  return (
    <FormDialog
      title={title}
      description="Scan the QR code with your authenticator app, then enter the code it shows."
      action="Turn on"
      form={form}
      onSend={({ code }) => authCall(authClient.twoFactor.verifyTotp({ code: code.replace(/\s/g, "") })).then(done)}
      onClose={onClose}
    >
      <div className="flex flex-col items-center gap-4 sm:flex-row sm:items-start">
        <QrCode text={totpURI} label="QR code for the authenticator app" />
        <div className="flex min-w-0 flex-1 flex-col gap-4 self-stretch">
          <div>
            <p className="text-ink-soft text-xs">Or type this key into the app:</p>
            <div className="flex items-start gap-1">
              <code className="min-w-0 flex-1 break-words font-mono text-xs">{key.match(/.{1,4}/g)?.join(" ")}</code>
              <CopyButton text={key} label="Copy key" />
            </div>
          </div>
          <TextField
            label="Code"
            inputMode="numeric"
            autoComplete="one-time-code"
            {...form.field("code", { required: true })}
          />
        </div>
      </div>
      <RecoveryCodes codes={backupCodes} />
    </FormDialog>
  );
}
