"use client";
/**
 * Second-factor setup: the password, then the QR code and recovery codes, then a first code, which alone enables it.
 */
import { useRouter } from "next/navigation";
import { type FormEvent, useState } from "react";
import { authClient, authProblem, authSentence } from "@/live/auth-client";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { TextField } from "@/ui/field";
import { CopyButton } from "@/ui/hash";
import { PasswordPrompt } from "./password-prompt";
import { QrCode } from "./qr-code";
import { RecoveryCodes } from "./recovery-codes";

interface Offer {
  readonly uri: string;
  readonly codes: readonly string[];
}

export function SetUpDialog({ onClose }: { onClose: () => void }) {
  const [offer, setOffer] = useState<Offer | null>(null);
  async function begin(password: string) {
    const { data, error } = await authClient.twoFactor
      .enable({ password })
      .catch(() => ({ data: null, error: { status: 0 } }));
    if (error !== null) return authSentence(error);
    if (data !== null && "totpURI" in data) setOffer({ uri: data.totpURI, codes: data.backupCodes });
    return null;
  }
  return (
    <Dialog
      open
      onOpenChange={(open) => !open && onClose()}
      title="Set up a second factor"
      description={
        offer === null
          ? "You need an authenticator app, such as Aegis, Google Authenticator or your password manager."
          : "Scan the QR code with your authenticator app, then enter the code it shows."
      }
    >
      {offer === null ? (
        <PasswordPrompt button="Continue" onPassword={begin} onClose={onClose} />
      ) : (
        <FirstCode offer={offer} onClose={onClose} />
      )}
    </Dialog>
  );
}

function FirstCode({ offer: { uri, codes }, onClose }: { offer: Offer; onClose: () => void }) {
  const router = useRouter();
  const [problem, setProblem] = useState<string | null>(null);
  const [busy, setBusy] = useState(false);
  const key = new URL(uri).searchParams.get("secret") ?? "";
  async function verify(event: FormEvent<HTMLFormElement>) {
    event.preventDefault();
    const code = String(new FormData(event.currentTarget).get("code")).replace(/\s/g, "");
    setBusy(true);
    const found = await authProblem(authClient.twoFactor.verifyTotp({ code }));
    setBusy(false);
    setProblem(found);
    if (found !== null) return;
    onClose();
    router.refresh();
  }
  return (
    <form onSubmit={(event) => void verify(event)} className="flex flex-col gap-4">
      <div className="flex flex-col items-center gap-4 sm:flex-row sm:items-start">
        <QrCode text={uri} label="QR code for the authenticator app" />
        <div className="flex min-w-0 flex-1 flex-col gap-4 self-stretch">
          <div>
            <p className="text-ink-soft text-xs">Or type this key into the app:</p>
            <div className="flex items-start gap-1">
              <code className="min-w-0 flex-1 break-words font-mono text-xs">{key.match(/.{1,4}/g)?.join(" ")}</code>
              <CopyButton text={key} label="Copy key" />
            </div>
          </div>
          <TextField label="Code" name="code" inputMode="numeric" autoComplete="one-time-code" required />
          {problem !== null && <Banner tone="bad" title={problem} urgent />}
        </div>
      </div>
      <RecoveryCodes codes={codes} />
      <div className="flex flex-wrap items-center justify-between gap-3">
        <Button onClick={onClose}>Cancel</Button>
        <Button look="primary" type="submit" disabled={busy}>
          Turn on
        </Button>
      </div>
    </form>
  );
}
